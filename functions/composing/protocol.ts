/**
 * The request and response of a pipeline step as plain values, mirroring Crossplane's `apiextensions.fn.proto.v1`.
 * `server/run-function.ts` converts them from and to protobuf.
 */
import type { ConditionType } from '../../api/conditions.ts';

/** A protobuf Struct: any JSON object. */
export type Struct = { readonly [key: string]: unknown };

export type Ready = 'True' | 'False';

export type Severity = 'Fatal' | 'Warning' | 'Normal';

export type ConditionStatus = 'True' | 'False' | 'Unknown';

/** An observed or desired object. Crossplane only reads `ready` in the desired state, where unset means not ready. */
export type Resource = {
  readonly resource?: object;
  readonly connectionDetails?: { readonly [key: string]: Uint8Array };
  readonly ready?: Ready;
};

export type State = {
  readonly composite?: Resource;
  readonly resources?: { readonly [key: string]: Resource };
};

/** Selects objects by name or by labels. With neither, it selects every object of the kind. */
export type ResourceSelector = {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace?: string;
  readonly matchName?: string;
  readonly matchLabels?: { readonly [key: string]: string };
};

export type SchemaSelector = { readonly apiVersion: string; readonly kind: string };

export type Requirements = {
  readonly resources?: { readonly [name: string]: ResourceSelector };
  readonly schemas?: { readonly [name: string]: SchemaSelector };
};

export type Result = {
  readonly severity: Severity;
  readonly message: string;
  readonly reason?: string;
};

export type Condition = {
  readonly type: ConditionType<'EtcdCluster' | 'EtcdCertificateSet'>;
  readonly status: ConditionStatus;
  readonly reason: string;
  readonly message?: string;
};

export type RunFunctionRequest = {
  /** Not part of the protocol: the server adds the DNS domain of the Kubernetes cluster that it runs in. */
  readonly clusterDomain?: string | undefined;
  /** When the call arrived, in milliseconds since the epoch. */
  readonly calledAt?: number;
  /** Crossplane expects the same value in the response. */
  readonly tag?: string;
  readonly observed?: State;
  /** The objects that earlier steps have rendered. */
  readonly desired?: State;
  /** The `input` of this step in the Composition. */
  readonly input?: Struct;
  /** Values that earlier steps have stored for later steps. */
  readonly context?: Struct;
  /** The objects that this step requested in `requirements`. A name is missing until Crossplane has fetched it. */
  readonly requiredResources?: { readonly [name: string]: readonly Resource[] };
};

export type RunFunctionResponse = {
  readonly tag?: string;
  /** Seconds after which Crossplane calls the function again even if nothing changed. 0 or unset means never. */
  readonly ttlSeconds?: number;
  readonly desired?: State;
  readonly results?: readonly Result[];
  readonly context?: Struct;
  readonly requirements?: Requirements;
  readonly conditions?: readonly Condition[];
};

/** A pipeline step, which is a pure function from request to response. */
export type Compose = (request: RunFunctionRequest) => RunFunctionResponse;
