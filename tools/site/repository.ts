// Files are named by their paths from the top of the repository, such as "docs/guide/ttl.md".

import fs from "node:fs";
import path from "node:path";

/** The top of the clone. The build runs in bin/site. */
export const top = path.resolve("../..");

export const repositoryURL = "https://github.com/tenure-go/tenure";

/** Resolves a link on a page to a file, which must exist. Returns undefined for a link to another host, or within the page. */
export function resolveLink(page: string, href: string): { file: string; anchor: string } | undefined {
  if (href.startsWith("#") || URL.canParse(href)) return undefined;
  const url = new URL(href, `file:///${page}`);
  const file = decodeURIComponent(url.pathname.slice(1));
  if (!fs.existsSync(path.join(top, file))) throw new Error(`${page} links to ${file}, which does not exist`);
  return { file, anchor: url.hash };
}

/** Returns the link to a page from the site's home. VitePress adds the base, and replaces ".md" with ".html". */
export function siteLink(page: string): string {
  return `/${page}`.replace(/\/README\.md$/, "/");
}

/** Returns a page's path in the site. GitHub shows a directory's README.md where a web server shows its index. */
export function sitePath(page: string): string {
  return page.replace(/(^|\/)README\.md$/, "$1index.md");
}
