/** `kubectl etcd certs`: shows when a cluster's certificates expire and what renews them. */
import { type Resource, resources } from '../../../runtime/ports/kube.ts';
import { type Command, reporting } from '../../cli/command.ts';
import { createReader, type Reader, readCluster, tryRead } from '../../cli/read.ts';
import type { Read } from '../../cluster/observed.ts';
import {
  buildCertificateReport,
  type ClusterCertificates,
  certificatesExitCode,
  type IssuedCertificate,
} from './model.ts';
import { certificatesText } from './text.ts';

export const readIssued = (reader: Reader, namespace: string): Promise<Read<readonly IssuedCertificate[]>> =>
  tryRead(
    'cert-manager renewal times',
    `list certificates in namespace ${namespace}`,
    reader.kube
      .list(resources.certificates as Resource<IssuedCertificate>, { namespace, ...reader })
      .then(({ items }) => items),
  );

export const certs: Command = {
  name: 'certs',
  summary: "Show when a cluster's certificates expire and how they are renewed",
  argument: { name: '<name>', description: 'Name of the EtcdCluster' },
  options: [{ flags: '-w, --watch', description: 'Refresh every two seconds until interrupted' }],
  helpFooter: `
Exit codes:
  0  All certificates are valid
  1  The state could not be determined
  2  A certificate has expired, is invalid or could not be renewed`,
  run: reporting<ClusterCertificates>({
    report: async (ctx, { name = '' }) => {
      const connection = await ctx.connect();
      const reader = createReader(connection, ctx);
      const observed = await readCluster(reader, connection.namespace, name, ctx.now);
      return buildCertificateReport(observed, await readIssued(reader, connection.namespace));
    },
    text: certificatesText,
    exitCode: certificatesExitCode,
  }),
};
