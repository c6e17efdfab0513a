/** Versions of what the operator runs on, and how to compare them. */

/** The oldest versions that work. The Helm chart asks for the same, and docs/getting-started/installation.md lists them: a test compares all three. */
export const NEEDED = { kubernetes: '1.30', crossplane: '2.4' } as const;

/** The tag of an image. Without one, the whole name. */
export const tagOf = (image: string): string => /:([^/:@]+)(@|$)/.exec(image)?.[1] ?? image;

/** `1.35` of `v1.35.4`. */
export const minorOf = (version: string): string => /^v?(\d+\.\d+)/.exec(version)?.[1] ?? version;

/** Undefined if the version has another form, such as the tag `latest`. */
export const isOlder = (version: string, needed: string): boolean | undefined => {
  const [major = Number.NaN, minor = Number.NaN] = minorOf(version).split('.').map(Number);
  const [neededMajor = 0, neededMinor = 0] = needed.split('.').map(Number);
  if (Number.isNaN(major) || Number.isNaN(minor)) return undefined;
  return major < neededMajor || (major === neededMajor && minor < neededMinor);
};
