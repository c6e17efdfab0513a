/** Why a container can be kept from starting, for both the controller and the plugin. */

type CreationError = {
  readonly reason: 'ImagePullFailed' | 'ContainerNotCreated';
  readonly lastsAfterMs: number;
  /** The reason that the kubelet reports instead while it waits for the next attempt. */
  readonly betweenAttempts?: 'ImagePullBackOff';
};

/** The kubelet tries again after 10, 30 and 70 seconds, and reports the last error for as long as the next pull takes. */
const PULL: CreationError = { reason: 'ImagePullFailed', lastsAfterMs: 90_000, betweenAttempts: 'ImagePullBackOff' };
/** These do not depend on a registry. */
const IMAGE: CreationError = { reason: 'ImagePullFailed', lastsAfterMs: 20_000 };
const CREATE: CreationError = { reason: 'ContainerNotCreated', lastsAfterMs: 20_000 };

/** The reasons with which the kubelet and CRI-O keep a container waiting, and how long they take to pass if they do. */
export const CREATION_ERRORS: ReadonlyMap<string | undefined, CreationError> = new Map([
  ['ErrImagePull', PULL],
  ['ImagePullBackOff', PULL],
  ['RegistryUnavailable', PULL],
  ['SignatureValidationFailed', PULL],
  ['ImageInspectError', PULL],
  ['InvalidImageName', IMAGE],
  ['ErrImageNeverPull', IMAGE],
  ['CreateContainerConfigError', CREATE],
  ['CreateContainerError', CREATE],
  ['RunContainerError', CREATE],
]);
