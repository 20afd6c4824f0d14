import { slug } from "github-slugger";
import { defineConfig } from "vitepress";
import { home, homepage, project, sections } from "../pages.mjs";

/** The pages whose tables need the room of the outline. */
const WIDE_TABLES = /^(types\/(?!index)|connectors\/index|reference\/copy-sources)/;

const pageItem = ({ title, path }) => ({ text: path.endsWith("/index.md") ? "Overview" : title, link: `/${path}` });

const sectionItem = ({ title, pages, groups = [] }) => ({
  text: title,
  collapsed: true,
  items: [...pages.map(pageItem), ...groups.map(sectionItem)],
});

export default defineConfig({
  title: "mqb",
  description: "Moves messages and data between brokers, databases, web services and files",
  base: process.env.MQB_DOCS_BASE ?? "/",
  srcDir: ".cache/pages",
  // TypeDoc's own index, which docs/reference/api.md replaces.
  srcExclude: ["api/modules.md"],
  metaChunk: true,
  cacheDir: ".cache/vite",
  outDir: "dist",
  ignoreDeadLinks: "localhostLinks",
  markdown: {
    // The pages are written for GitHub: its anchors apply, and `<T>`, `{a}` and `{{a}}` are plain text.
    anchor: { slugify: slug },
    html: false,
    attrs: { disable: true },
    config(markdown) {
      const render = markdown.render.bind(markdown);
      markdown.render = (source, env) => render(source, env).replaceAll("{{", "&#123;&#123;");
    },
  },
  transformPageData({ relativePath, frontmatter }) {
    if (WIDE_TABLES.test(relativePath)) Object.assign(frontmatter, { aside: false, pageClass: "wide" });
    if (relativePath.startsWith("api/")) frontmatter.pageClass = "api";
  },
  // The search index and the API pages are large, and are only loaded on demand.
  vite: { build: { chunkSizeWarningLimit: 4000 } },
  themeConfig: {
    nav: sections.map(({ title, pages }) => ({
      text: title,
      link: `/${pages[0].path}`,
      activeMatch: `^/${title.toLowerCase()}/`,
    })),
    sidebar: [...home.map(pageItem), ...[...sections, project].map(sectionItem)],
    outline: [2, 3],
    search: {
      provider: "local",
      options: {
        miniSearch: {
          // An option such as `ca_file` or an error code is one word.
          options: { tokenize: (text) => text.split(/[^\p{L}\p{N}_]+/u) },
          // The API has thousands of short sections, which would otherwise rank above every guide.
          searchOptions: { boostDocument: (id) => (id.includes("/api/") ? 0.25 : 1) },
        },
      },
    },
    socialLinks: [{ icon: "github", link: homepage }],
  },
});
