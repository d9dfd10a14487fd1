// Tunes the site's search. VitePress sends these functions to the browser as text, so they must not use anything outside themselves.

import type { DefaultTheme } from "vitepress";

/**
 * Ranks the top of a page, which has no headings above it, before the sections of other pages.
 * If several commands have a flag, such as --ttl, it ranks "tenure run" first.
 */
function boostDocument(id: unknown, term: string, section?: { titles?: string[] }): number {
  if (term.startsWith("--")) return String(id).endsWith("#tenure-run") ? 3 : 1;
  return section?.titles?.length === 0 ? 2 : 1;
}

/** Adds the field "flags", which holds the flags that a section defines: those that begin a line and are followed by a description. */
function extractField(section: Record<string, string>, field: string): string {
  if (field !== "flags") return section[field] ?? "";
  return section.text?.match(/(?<=^ +(-\w, )?)--[\w-]+(?=([ []\S+)? {2})/gm)?.join(" ") ?? "";
}

/**
 * Splits a text into words, and keeps each flag as one word. Otherwise a search for --catch-up would look for "catch" and "up".
 * Prose is also indexed by the parts of its flags. A query has no field.
 */
function tokenize(text: string, field?: string): string[] {
  const flag = /(?<![\w-])--\w[\w-]*/g;
  const rest = field && field !== "flags" ? text : text.replace(flag, " ");
  return [...(text.match(flag) ?? []), ...rest.split(/[\n\r\p{Z}\p{P}]+/u)];
}

export const searchOptions: DefaultTheme.LocalSearchOptions = {
  detailedView: true,
  miniSearch: {
    // The types of VitePress leave out "fields", but it passes all options on.
    options: { extractField, tokenize, ...{ fields: ["title", "titles", "text", "flags"] } },
    searchOptions: { boostDocument, boost: { title: 4, text: 2, titles: 1, flags: 50 } },
  },
};
