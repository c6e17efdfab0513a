/** Only Crossplane's client certificate may call the function. This test uses the real Pods and Secrets. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { Client, credentials, Metadata, type ServiceError, status } from '@grpc/grpc-js';
import type { Secret } from 'kubernetes-types/core/v1.js';
import { crossplaneCA, crossplaneClient, type Identity } from '../../../functions/server/certificates.fixture.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { functionName } from '../../../scripts/release/names.ts';
import { connected } from '../support/namespace.ts';

const { cluster, kube } = await connected();
const skip = cluster.local ? false : 'needs direct access to the Pods of the local cluster';

const SYSTEM = 'crossplane-system';
const SERVICE = `${functionName}.${SYSTEM}`;
const METHOD = '/apiextensions.fn.proto.v1.FunctionRunnerService/RunFunction';
const REQUEST = Buffer.from([0x0a, 0x03, 0x0a, 0x01, 0x74]); // meta { tag: "t" }

const secret = async (name: string): Promise<Record<string, string>> => {
  const found = JSON.parse(await cluster.kubectl(['-n', SYSTEM, 'get', 'secret', name, '-o', 'json'])) as Secret;
  return Object.fromEntries(
    Object.entries(found.data ?? {}).map(([key, value]) => [key, Buffer.from(value, 'base64').toString()]),
  );
};

const addresses = async (): Promise<string[]> => {
  const { items } = await kube.list(resources.pods, {
    namespace: SYSTEM,
    labelSelector: `pkg.crossplane.io/function=${functionName}`,
  });
  return items.flatMap(({ status: now }) => now?.podIP ?? []);
};

const call = async (address: string, ca: string, identity: Identity | undefined): Promise<Buffer> => {
  const client = new Client(
    `${address}:9443`,
    credentials.createSsl(
      Buffer.from(ca),
      identity === undefined ? null : Buffer.from(identity.key),
      identity === undefined ? null : Buffer.from(identity.certificate),
      // Crossplane's certificates have the same subject as their CA, so Node treats them as self-signed. Only the
      // server's verification is under test, so the client accepts any certificate.
      { rejectUnauthorized: false },
    ),
    { 'grpc.enable_retries': 0, 'grpc.ssl_target_name_override': SERVICE },
  );
  try {
    return await new Promise((resolve, reject) => {
      client.makeUnaryRequest(
        METHOD,
        (bytes: Buffer) => bytes,
        (bytes: Buffer) => bytes,
        REQUEST,
        new Metadata(),
        { deadline: Date.now() + 5_000 },
        (error, response) => (error === null ? resolve(response as Buffer) : reject(error)),
      );
    });
  } finally {
    client.close();
  }
};

const isRejected = (error: ServiceError): boolean => error.code === status.UNAVAILABLE;

describe('the function', { skip }, () => {
  test("accepts Crossplane's client certificate on every Pod, and rejects a missing or foreign one", async () => {
    const {
      'ca.crt': ca = '',
      'tls.crt': certificate = '',
      'tls.key': key = '',
    } = await secret('crossplane-tls-client');
    const pods = await addresses();
    assert.ok(pods.length > 0, 'the function has Pods');
    // A certificate with the right names, but signed by another CA.
    const foreign = crossplaneClient(crossplaneCA());
    for (const pod of pods) {
      assert.ok((await call(pod, ca, { certificate, key })).length > 0);
      await assert.rejects(call(pod, ca, undefined), isRejected, 'no certificate');
      await assert.rejects(call(pod, ca, foreign), isRejected, 'a foreign certificate');
    }
  });
});
