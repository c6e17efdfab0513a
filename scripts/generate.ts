/**
 * Writes the schemas of etcd's options (option-schemas.ts) and of stores for snapshots (store-schema.ts) into the XRD and the CRDs.
 * Then it writes the TypeScript types in api/ and the reference in docs/reference/api.md from these definitions, and the settings for Argo CD
 * from its health checks (argocd-settings.ts).
 *
 * With `--check` it writes nothing. It names the files that are out of date, and exits with 1. An argument names another folder
 * than this repository.
 */
import { generate } from './generated.ts';

process.exitCode = await generate(process.argv.slice(2), console);
