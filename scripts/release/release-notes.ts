import { project, release } from './names.ts';

/** The entries of this release in the changelog. Before it has a heading there, those that are not released yet. */
export function releaseNotes(changelog: string): string {
  const sections = new Map(
    changelog
      .split(/^## /m)
      .slice(1)
      .map((section) => {
        const [heading = ''] = section.split('\n', 1);
        return [/[\w.]+/.exec(heading)?.[0], section.slice(heading.length).trim()];
      }),
  );
  const notes = sections.get(release.slice(1)) ?? sections.get('Unreleased');
  if (notes === undefined) throw new Error(`CHANGELOG.md has no heading "## ${release.slice(1)}"`);
  // The notes stand on a page from which a relative link leads nowhere.
  return `${notes.replace(/\]\((?!https?:)/g, `](${project}/blob/${release}/`)}\n`;
}
