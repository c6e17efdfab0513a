/**
 * The page of `kubectl etcd ui`, as its browser gets it. The installed program has it in a file of its own, since only this command
 * needs it. scripts/release/plugin.ts makes both texts from kubectl/commands/ui/browser.
 */
declare const PAGE_SCRIPT: string;
declare const PAGE_STYLE: string;

if (typeof PAGE_SCRIPT === 'undefined') {
  throw new Error('The page is not built here. Run "npm run plugin", and then "kubectl etcd ui".');
}

export const script = PAGE_SCRIPT;
export const style = PAGE_STYLE;
