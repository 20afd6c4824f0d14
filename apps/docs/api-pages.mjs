// Writes the API reference to .cache/pages/api, one page per public entry point, from the TSDoc in the sources.
import { join } from "node:path";
import { Application, Converter, PageEvent, ReflectionKind } from "typedoc";
import { apiEntries, root } from "./pages.mjs";

/** TypeDoc resolves inheritance at the priority 0, and arranges the members of a page at -100. */
const BEFORE_GROUPING = -50;

const entries = new Map(apiEntries.map((entry) => [join(root, entry.source), entry]));

const app = await Application.bootstrapWithPlugins({
  plugin: ["typedoc-plugin-markdown"],
  name: "API reference",
  entryPoints: [...entries.keys()],
  tsconfig: join(root, "apps/docs/tsconfig.api.json"),
  out: join(root, "apps/docs/.cache/pages/api"),
  logLevel: "Warn",
  // `pnpm typecheck` does that, with the compiler that builds the packages.
  skipErrorChecking: true,
  disableSources: true,
  excludeInternal: true,
  excludeExternals: true,
  readme: "none",
  router: "module",
  // collect.mjs has written the index, from docs/reference/api.md.
  cleanOutputDir: false,
  entryFileName: "modules",
  excludeScopesInPaths: true,
  groupOrder: ["Functions", "Classes", "Variables", "Interfaces", "Type Aliases", "*"],
  hidePageHeader: true,
  hideBreadcrumbs: true,
  useCodeBlocks: true,
  expandParameters: true,
  parametersFormat: "table",
});

// Compile only the entry points, because internal packages augment the public interfaces.
app.options.setCompilerOptions([...entries.keys()], app.options.getCompilerOptions(app.logger), undefined);

app.converter.on(Converter.EVENT_RESOLVE_BEGIN, (context) => {
  for (const module of context.project.children) {
    const [file] = context.getSymbolFromReflection(module).declarations;
    const { title, only } = entries.get(join(file.fileName));
    module.name = title;

    const internal = module.children.filter(({ name }) => only && !only.includes(name));
    for (const member of internal) context.project.removeReflection(member);
  }
});

app.converter.on(Converter.EVENT_RESOLVE_END, removeRepeatedMembers, BEFORE_GROUPING);

// The site does not render HTML, so the anchors in the tables of type parameters would be visible.
app.renderer.on(PageEvent.END, (page) => {
  page.contents = page.contents.replace(/<a id="[^"]*"><\/a> ?/g, "");
});

const project = await app.convert();
if (!project) throw new Error("TypeDoc could not read the entry points");
await app.generateOutputs(project);
if (app.logger.hasErrors()) process.exitCode = 1;

/** A type links to its base type, which describes the inherited members. Endpoint options have their own reference. */
function removeRepeatedMembers({ project }) {
  const repeated = project.getReflectionsByKind(ReflectionKind.SomeMember).filter((member) => {
    const original = member.inheritedFrom?.reflection;
    const isInherited = original !== undefined && original !== member;
    return isInherited || member.parent.name === "EndpointConfigs";
  });
  for (const member of repeated) project.removeReflection(member);
}
