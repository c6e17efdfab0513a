/** The Helm chart as an OCI artifact, from which Helm, Flux and Argo CD install it. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'yaml';
import { root } from './bundle.ts';
import { release } from './names.ts';
import { OciLayout } from './oci-layout.ts';

export const chartArtifactFile = `etcd-operator-chart-${release}.oci.tar`;

/**
 * The artifact that `helm push` would create, but without a timestamp, so that the same commit has the same digest.
 * @param chart the packaged chart
 * @returns an OCI archive for `skopeo copy`
 */
export async function chartArtifact(chart: Buffer): Promise<Buffer> {
  const metadata = parse(await readFile(join(root, 'deploy/chart/Chart.yaml'), 'utf8')) as { version: string };
  const layout = new OciLayout();
  const manifest = {
    schemaVersion: 2,
    mediaType: 'application/vnd.oci.image.manifest.v1+json',
    config: layout.add('application/vnd.cncf.helm.config.v1+json', JSON.stringify(metadata)),
    layers: [layout.add('application/vnd.cncf.helm.chart.content.v1.tar+gzip', chart)],
  };
  return layout.archive(layout.add(manifest.mediaType, JSON.stringify(manifest)), metadata.version);
}
