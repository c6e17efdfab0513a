/** `kubectl etcd certs`: when the certificates of a cluster end, and who renews them. */
import { type Resource, resources } from '../../../runtime/ports/kube.ts';
import { type Command, reporting } from '../../cli/command.ts';
import { attempt, type Reader, readCluster, readerOf } from '../../cli/read.ts';
import type { Read } from '../../cluster/observed.ts';
import { type ClusterCertificates, certificatesCode, certificatesOf, type IssuedCertificate } from './model.ts';
import { certificatesText } from './text.ts';

export const readIssued = (reader: Reader, namespace: string): Promise<Read<readonly IssuedCertificate[]>> =>
  attempt(
    'when cert-manager renews them',
    `list certificates in namespace ${namespace}`,
    reader.kube
      .list(resources.certificates as Resource<IssuedCertificate>, { namespace, ...reader })
      .then(({ items }) => items),
  );

export const certs: Command = {
  name: 'certs',
  summary: 'when the certificates of a cluster end, and who renews them',
  argument: { name: '<name>', what: 'name of an EtcdCluster' },
  options: [{ flags: '-w, --watch', what: 'look again every two seconds, until Ctrl-C' }],
  more: `
Exit codes, the same for every output format:
  0  all certificates are valid
  1  it could not be found out
  2  a certificate has ended, is not valid, or could not be renewed`,
  run: reporting<ClusterCertificates>({
    report: async (around, { name = '' }) => {
      const connection = await around.connect();
      const reader = readerOf(connection, around);
      const seen = await readCluster(reader, connection.namespace, name, around.now);
      return certificatesOf(seen, await readIssued(reader, connection.namespace));
    },
    text: certificatesText,
    exitCode: certificatesCode,
  }),
};
