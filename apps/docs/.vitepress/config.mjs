import { slug } from "github-slugger";
import { defineConfig } from "vitepress";
import { homepage, sections } from "../pages.mjs";

export default defineConfig({
  title: "mqb",
  description: "Moves messages and data between brokers, databases, web services and files",
  base: process.env.MQB_DOCS_BASE ?? "/",
  srcDir: ".cache/pages",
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
  themeConfig: {
    nav: [
      { text: "Get started", link: "/getting-started" },
      { text: "Reference", link: "/reference/" },
    ],
    sidebar: sections.map(({ title, pages }, index) => ({
      text: title,
      collapsed: index > 1,
      items: pages.map(({ title: text, path }) => ({ text, link: `/${path}` })),
    })),
    search: { provider: "local" },
    socialLinks: [{ icon: "github", link: homepage }],
  },
});
