// The index of the manual decides which pages the site has, and in which order the sidebar lists them.

import fs from "node:fs";
import path from "node:path";
import MarkdownIt, { type Token } from "markdown-it";
import type { DefaultTheme } from "vitepress";
import { resolveLink, siteLink, sitePath, top } from "./repository";

type Item = DefaultTheme.SidebarItem;

export interface Manual {
  sidebar: Item[];
  pages: Set<string>;
}

const parser = new MarkdownIt({ html: true });

function parse(page: string): Token[] {
  return parser.parse(fs.readFileSync(path.join(top, page), "utf8"), {});
}

/** Returns the files that the links ("href") or the pictures ("src") among the tokens refer to. */
function targets(page: string, tokens: Token[], attribute: "href" | "src"): string[] {
  return tokens
    .flatMap((token) => token.children ?? [])
    .flatMap((child) => child.attrGet(attribute) ?? [])
    .flatMap((href) => resolveLink(page, String(href))?.file ?? []);
}

/** Returns the first heading of a page, as HTML. */
function title(page: string): string {
  const heading = parse(page).find((_, i, tokens) => tokens[i - 1]?.tag === "h1");
  if (!heading) throw new Error(`${page} has no title`);
  return parser.renderInline(heading.content);
}

/**
 * Reads the index. Each of its sections becomes a section of the sidebar, which lists the linked pages by their titles.
 * A paragraph that begins with a label, such as "Examples to copy:", becomes a group in its section.
 */
export function readManual(index: string): Manual {
  const pages = new Set<string>();

  // A page is listed only once. A page NAME.md is the index of the directory NAME, if it links to pages there.
  function list(files: string[]): Item[] {
    return files.flatMap((page) => {
      if (!page.endsWith(".md") || pages.has(page)) return [];
      pages.add(page);
      const directory = page.replace(/\.md$/, "/");
      const items = list(targets(page, parse(page), "href").filter((file) => file.startsWith(directory)));
      return { text: title(page), link: siteLink(page), ...(items.length > 0 && { items, collapsed: true }) };
    });
  }

  const sidebar = list([index]);
  let section = sidebar;
  parse(index).forEach((token, i, tokens) => {
    if (token.type !== "inline") return;
    if (tokens[i - 1]?.tag === "h2") {
      section = [];
      sidebar.push({ text: parser.renderInline(token.content), items: section, collapsed: true });
      return;
    }
    const items = list(targets(index, [token], "href"));
    const inList = token.level > 1;
    const label = inList ? undefined : /^([\w ]+): \[/.exec(token.content)?.[1];
    section.push(...(label ? [{ text: label, items, collapsed: true }] : items));
  });
  return { sidebar, pages };
}

/** Copies the pages and their pictures into a directory. Each page becomes a module that imports Vue, so it must be near node_modules. */
export function copyPages(pages: Set<string>, directory: string): void {
  for (const page of pages) {
    for (const file of [page, ...targets(page, parse(page), "src")]) {
      fs.cpSync(path.join(top, file), path.join(directory, sitePath(file)));
    }
  }
}
