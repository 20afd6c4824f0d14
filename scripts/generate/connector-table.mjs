/** @import { PluginPackage } from "./reference-pages.mjs" */

/**
 * Fills the `systems` and `connectors` sections of the README from the plugins' schemas and `mqbDocs` fields.
 * @param {string} readme
 * @param {PluginPackage[]} plugins
 * @throws If a connector has no `mqbDocs`.
 */
export function withConnectors(readme, plugins) {
  const connectors = plugins
    .filter(isConnector)
    .map(describe)
    .sort((a, b) => a.system.localeCompare(b.system, "en"));
  const systems = connectors.map(({ system }) => system).join(" · ");
  const table = [
    "| System | Package | Source | Sink | Guarantee | Tested against |",
    "| --- | --- | --- | --- | --- | --- |",
    ...connectors.map(({ system, cells }) => `| ${[system, ...cells].join(" | ")} |`),
  ].join("\n");
  return fill(fill(readme, "systems", `**${systems}**`), "connectors", table);
}

/**
 * The endpoints of `@mqb/standard` work within the process.
 * @param {PluginPackage} plugin
 */
function isConnector({ name, schema }) {
  return name !== "@mqb/standard" && Object.keys(schema.endpoints).length > 0;
}

/** @param {PluginPackage} plugin */
function describe({ name, folder, manifest, schema }) {
  const { system = name.replace("@mqb/", ""), guarantee, testedAgainst } = manifest.mqbDocs ?? {};
  if (!guarantee || !testedAgainst)
    throw new Error(`${folder}/package.json needs "mqbDocs": { "system": …, "guarantee": …, "testedAgainst": … }`);
  const endpoints = (/** @type {"input" | "output"} */ side) =>
    Object.entries(schema.endpoints)
      .filter(([, endpoint]) => endpoint[side])
      .map(([key]) => `\`${key}\``)
      .join(", ") || "no";
  const link = `[${name}](${folder}/README.md)`;
  return { system, cells: [link, endpoints("input"), endpoints("output"), guarantee, testedAgainst] };
}

/**
 * @param {string} text
 * @param {string} section
 * @param {string} content
 */
function fill(text, section, content) {
  const start = `<!-- ${section}: written by \`pnpm generate\` -->`;
  const [from, to] = [text.indexOf(start), text.indexOf(`<!-- /${section} -->`)];
  if (from < 0 || to < from) throw new Error(`README.md has no generated section "${section}"`);
  return `${text.slice(0, from)}${start}\n\n${content}\n\n${text.slice(to)}`;
}
