import { project, release } from './names.ts';

/** Returns this release's section of the changelog, or the unreleased section if it has none yet. */
export function releaseNotes(changelog: string): string {
  const sections = new Map(
    changelog
      .split(/^## /m)
      .slice(1)
      .map((section) => {
        const [heading = ''] = section.split('\n', 1);
        return [/[\w.-]+/.exec(heading)?.[0], section.slice(heading.length).trim()];
      }),
  );
  const notes = sections.get(release.slice(1)) ?? sections.get('Unreleased');
  if (notes === undefined) throw new Error(`CHANGELOG.md has no heading "## ${release.slice(1)}"`);
  // Relative links do not resolve on the release page.
  return `${notes.replace(/\]\((?!https?:)/g, `](${project}/blob/${release}/`)}\n`;
}
