// The configuration of VitePress. "make site" builds the site; see the script "build".

import fs from "node:fs";
import path from "node:path";
import { defineConfig } from "vitepress";
import { copyPages, readManual } from "./manual";
import { markdownOptions } from "./markdown";
import { repositoryURL, top } from "./repository";
import { searchOptions } from "./search";

const base = path.posix.join("/", process.env.SITE_BASE ?? "", "/");
const srcDir = "pages";

const { sidebar, pages } = readManual("docs/README.md");
copyPages(pages, srcDir);
fs.cpSync(path.join(top, "internal/status/web/page/icon.svg"), path.join(srcDir, "public/icon.svg"));

export default defineConfig({
  title: "Tenure",
  description: "Leader election, scheduled jobs and shards",
  base,
  srcDir,
  outDir: path.join(top, "dist/site"),
  head: [["link", { rel: "icon", href: `${base}icon.svg` }]],
  markdown: markdownOptions(pages),
  ignoreDeadLinks: "localhostLinks",
  metaChunk: true, // one copy of the sidebar's data, instead of one in each page
  vite: { build: { chunkSizeWarningLimit: 2000 } }, // in kB; the search index is large, and loads only for a search
  themeConfig: {
    logo: "/icon.svg",
    nav: [
      { text: "Manual", link: "/docs/" },
      { text: "Source", link: repositoryURL },
    ],
    sidebar,
    outline: [2, 3],
    search: { provider: "local", options: searchOptions },
  },
});
