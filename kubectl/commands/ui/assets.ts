/**
 * The page's script and stylesheet. They are bundled into a separate file because only `kubectl etcd ui` needs them.
 * scripts/release/plugin.ts builds both from kubectl/commands/ui/browser.
 */
declare const PAGE_SCRIPT: string;
declare const PAGE_STYLE: string;

if (typeof PAGE_SCRIPT === 'undefined') {
  throw new Error('The page has not been built. Run "npm run plugin", then "kubectl etcd ui".');
}

export const script = PAGE_SCRIPT;
export const style = PAGE_STYLE;
