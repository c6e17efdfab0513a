/** The required Kubernetes and Crossplane versions, and version comparison. */

/** The oldest supported versions. A test checks that the Helm chart and docs/getting-started/installation.md agree. */
export const MIN_VERSIONS = { kubernetes: '1.30', crossplane: '2.4' } as const;

/** The tag of an image, or the whole reference if it has none. */
export const tagOf = (image: string): string => /:([^/:@]+)(@|$)/.exec(image)?.[1] ?? image;

/** Returns `1.35` for `v1.35.4`. */
export const minorOf = (version: string): string => /^v?(\d+\.\d+)/.exec(version)?.[1] ?? version;

/** Undefined if the version cannot be parsed, such as the tag `latest`. */
export const isOlder = (version: string, needed: string): boolean | undefined => {
  const [major = Number.NaN, minor = Number.NaN] = minorOf(version).split('.').map(Number);
  const [neededMajor = 0, neededMinor = 0] = needed.split('.').map(Number);
  if (Number.isNaN(major) || Number.isNaN(minor)) return undefined;
  return major < neededMajor || (major === neededMajor && minor < neededMinor);
};
