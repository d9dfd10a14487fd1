// The pages are written for GitHub. VitePress has its own dialect of Markdown, and compiles each page as a Vue template.
// These options make it read the pages as GitHub does.

import fs from "node:fs";
import path from "node:path";
import { slug } from "github-slugger";
import type { MarkdownEnv, MarkdownOptions, MarkdownRenderer } from "vitepress";
import { repositoryURL, resolveLink, siteLink, top } from "./repository";

export function markdownOptions(pages: Set<string>): MarkdownOptions {
  return {
    anchor: { slugify: (heading) => slug(heading) },
    attrs: { disable: true }, // it would remove "{x}" from the end of a paragraph
    languageAlias: { mysql: "sql" },
    config(md) {
      md.disable("emoji"); // it would turn "8)" into a face
      keepTextLiteral(md);
      fenceIndentedCode(md);
      listFlags(md);
      rewriteLinks(md, pages);
    },
  };
}

/** Keeps Vue from evaluating {{x}}, and from taking <name> for an element. Of raw HTML, only comments and <br> keep their meaning. */
function keepTextLiteral(md: MarkdownRenderer): void {
  md.renderer.rules.html_block = md.renderer.rules.html_inline = (tokens, i) => {
    const visible = tokens[i]?.content.replace(/<!--.*?-->/gs, "") ?? "";
    return visible.replace(/<(?!br ?\/?>)/g, "&lt;");
  };
  const render = md.renderer.render.bind(md.renderer);
  md.renderer.render = (...args) => render(...args).replaceAll("{{", "&#123;&#123;");
}

/** Treats indented code as fenced code. Only that gets a scroll bar and a button to copy it. */
function fenceIndentedCode(md: MarkdownRenderer): void {
  md.core.ruler.push("fence_indented_code", (state) => {
    for (const token of state.tokens) {
      if (token.type === "code_block") Object.assign(token, { type: "fence", info: "text" });
    }
  });
}

/** Turns a block of flags from the command's help into a list whose descriptions wrap. It keeps the spaces, by which search.ts finds the flags. */
function listFlags(md: MarkdownRenderer): void {
  const fence = md.renderer.rules.fence;
  md.renderer.rules.fence = (tokens, i, ...rest) => {
    const lines = md.utils.escapeHtml(tokens[i]?.content ?? "").replace(/\n {8,}/g, " ").trimEnd().split("\n");
    const flags = lines.map((line) => /^ *((?:-\w, )?--[\w-]+(?:[ []\S+)?) {2,}(.+)$/.exec(line));
    if (!flags.every((flag) => flag !== null)) return fence?.(tokens, i, ...rest) ?? "";
    return `<dl class="flags">${flags.map(([, name, text]) => `\n  <dt>${name}</dt>  <dd>${text}</dd>`).join("")}\n</dl>\n`;
  };
}

/** Points links to pages at the site, and links to all other files at the repository. */
function rewriteLinks(md: MarkdownRenderer, pages: Set<string>): void {
  md.core.ruler.push("rewrite_links", (state) => {
    const page = (state.env as MarkdownEnv).relativePath;
    for (const token of state.tokens.flatMap((block) => block.children ?? [])) {
      const href = token.attrGet("href");
      const target = href && resolveLink(page, href);
      if (!target) continue;
      const { file, anchor } = target;
      const kind = fs.statSync(path.join(top, file)).isDirectory() ? "tree" : "blob";
      const url = pages.has(file) ? siteLink(file) : `${repositoryURL}/${kind}/main/${file}`;
      token.attrSet("href", url + anchor);
    }
  });
}
