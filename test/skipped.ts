/** A case of in-worker.ts throws this to be reported as skipped. It cannot import that module, which is loading it. */
export class Skipped extends Error {}
