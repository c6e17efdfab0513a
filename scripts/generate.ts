/**
 * Writes the schemas of etcd options (option-schemas.ts) and snapshot stores (store-schema.ts) into the XRDs and CRDs,
 * then regenerates the types in api/generated/, the reference in docs/reference/, the Argo CD settings and the other
 * files listed in generated.ts.
 *
 * With `--check` it writes nothing, and exits with 1 after listing any outdated files. An optional argument sets a
 * different repository root.
 */
import { generate } from './generated.ts';

process.exitCode = await generate(process.argv.slice(2), console);
