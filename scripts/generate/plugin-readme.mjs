import { code, paragraphs } from "./markdown.mjs";
import { optionList } from "./options.mjs";
import { read } from "./outputs.mjs";
import { componentSection, componentsOf, guideOf, hasReference, pageName } from "./reference-pages.mjs";

/** @import { PluginPackage } from "./reference-pages.mjs" */

/** The generated part of a template's README. */
export const OPTIONS_BLOCK = /<!-- options: .*<!-- \/options -->/s;

/**
 * The README of a published plugin: a short entry to the documentation.
 * Its links are absolute, because a registry shows it outside the repository.
 * @param {PluginPackage & { plugin: any }} found
 */
export function pluginReadme(found) {
  const { homepage } = JSON.parse(read("package.json") ?? "");
  const packages = ["@mqb/cli", found.name, ...(found.manifest.mqbDocs?.installWith ?? [])];
  const links = [`[guide](${homepage}/blob/main/${guideOf(found)})`];
  if (hasReference(found)) links.push(`[reference](${homepage}/blob/main/docs/reference/${pageName(found.name)})`);

  return `${paragraphs([
    "<!-- Generated. -->",
    `# ${found.name}`,
    `${found.manifest.description}.`,
    ["```sh", `npm install ${packages.join(" ")}`, ...exampleLines(found.plugin), "```"].join("\n"),
    `See the ${links.join(" and ")}.`,
  ])}\n`;
}

/**
 * The first example of `mqb describe` that can be pasted as it is, or else the first that only needs the server's URL.
 * @param {any} plugin
 */
function exampleLines({ endpoints = {}, middlewares = {} }) {
  const examples = [...Object.values(endpoints), ...Object.values(middlewares)]
    .flatMap(({ commands }) => commands?.examples ?? [])
    // An example that refers to another description shows another plugin.
    .filter(({ description, command }) => command.startsWith("mqb ") && !description.includes("mqb describe"))
    .map((example) => ({ ...example, variables: example.command.match(/\$[A-Z]\w*/g) ?? [] }));
  const example =
    examples.find(({ variables }) => variables.length === 0) ??
    examples.find(({ variables, command }) => variables.length === 1 && command.includes(` "${variables[0]}`));
  if (!example) return [];

  const note = example.variables.length === 0 ? "" : ` (${example.variables[0]} is a URL)`;
  return ["", `# ${example.description}${note}`, `npx ${example.command}`];
}

/**
 * The README of a template, which is written by hand except for its options. A plugin outside this repository has no
 * other page.
 * @param {PluginPackage} template
 */
export function templateReadme(template) {
  const block = paragraphs([
    `<!-- options: written by ${code("pnpm generate")} -->`,
    ...componentsOf(template).map((component) => componentSection(component, optionList(component.options))),
    "<!-- /options -->",
  ]);
  return (read(`${template.folder}/README.md`) ?? "").replace(OPTIONS_BLOCK, () => block);
}
