/** Obtains Microsoft Entra ID tokens for the ServiceAccount's workload identity, or for the node's managed identity. */
import type { HttpClient } from '@azure/core-rest-pipeline';
import { ManagedIdentityCredential, type TokenCredential, WorkloadIdentityCredential } from '@azure/identity';
import { AZURE_METADATA_ENV } from '../../core/store/azure.ts';
import type { StoreCall } from '../../ports/snapshot-store.ts';
import type { ClientOptions } from '../http-store/client.ts';
import { badCredentials, NO_CREDENTIALS } from '../http-store/errors.ts';
import { sendForLibrary, type Token, tokenFromLibrary } from '../http-store/tokens.ts';
import { toHeaders, toRequest, UNUSED_PROXY } from './transport.ts';

const httpClient: HttpClient = {
  sendRequest: async (request) => {
    const reply = await sendForLibrary(toRequest(request, request.headers.toJSON()));
    return { request, status: reply.status, headers: toHeaders(reply), bodyAsText: reply.text };
  },
};
const TRANSPORT = { httpClient, proxyOptions: UNUSED_PROXY };

/**
 * The token's audience is the endpoint's account and not all of Azure Storage. Whoever writes another server into
 * `endpoint` therefore receives nothing that opens a storage account.
 *
 * Microsoft documents only the host name without a suffix as an audience. In a domain that is not Blob Storage's, the
 * shorter name could belong to someone else, so the suffix stays.
 */
const scopeOf = ({ origin }: URL): string =>
  `${origin.replace(/^(https:\/\/\w+)-[\w-]+(?=\.blob\.core\.|\.z\d+\.blob\.storage\.)/, '$1')}/.default`;

export const issueToken = async (endpoint: URL, options: ClientOptions, call?: StoreCall): Promise<Token> => {
  const { AZURE_AUTHORITY_HOST: authorityHost, AZURE_TENANT_ID: tenantId, ...env } = options.env ?? {};
  const { AZURE_CLIENT_ID: clientId, AZURE_FEDERATED_TOKEN_FILE: tokenFilePath, [AZURE_METADATA_ENV]: metadata } = env;
  if (endpoint.protocol !== 'https:') throw badCredentials('without credentialsSecretRef, the endpoint must use https');
  const obtain = async (credential: TokenCredential): Promise<Token> => {
    const issued = await credential.getToken(scopeOf(endpoint));
    return { value: issued?.token ?? '', expiresAt: issued?.expiresOnTimestamp ?? 0 };
  };
  if (metadata !== undefined) {
    const action = "get a token for the node's managed identity";
    const service = { action, origin: `http://${metadata}`, options: { ...options, env: {} }, call };
    return tokenFromLibrary(service, () => obtain(new ManagedIdentityCredential({ ...TRANSPORT })));
  }
  // The workload identity webhook sets these, with the authority of the cluster's own cloud.
  if (!tokenFilePath || !authorityHost || !tenantId) throw badCredentials(NO_CREDENTIALS);
  if (!clientId) throw badCredentials('the ServiceAccount has no annotation azure.workload.identity/client-id');
  const action = "get a token for the ServiceAccount's identity from Microsoft Entra ID";
  // Instance discovery would ask the public cloud about the authority of a sovereign one.
  const identity = { authorityHost, tenantId, clientId, tokenFilePath, disableInstanceDiscovery: true };
  return tokenFromLibrary({ action, origin: authorityHost, options, call }, () =>
    obtain(new WorkloadIdentityCredential({ ...TRANSPORT, ...identity })),
  );
};
