/** Links to the documentation, for readers who have no checkout. */

/** Documentation paths are relative to this URL, as in the runbook links of the alerts. */
export const DOCS_BASE_URL = 'https://github.com/etcd-operator/etcd-operator/blob/main/';

/** Dots are allowed only in the extension, so a link cannot leave the documentation directory. */
export const DOCS_PATH = /(?<![\w/])(docs\/[\w/-]+\.md(?:#[\w-]+)?)/g;

/** Replaces each path such as `docs/guides/tls.md` with its URL. */
export const withDocURLs = (text: string): string => text.replaceAll(DOCS_PATH, `${DOCS_BASE_URL}$1`);
