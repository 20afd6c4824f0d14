// The layering rules of ARCHITECTURE.md, checked by `npm run check:layers`. Tests may import anything.

/** The sources that prove the stable API sufficient. Kafka and Redis are exempt: they encode batches with unstable buffers. */
const STABLE_ONLY = "^(plugins/(amqp|aws|mqtt|nats|zeromq)|templates/[^/]+)/src/";

/**
 * The folders and files in the `src` of a package, from the top down. Each may import only those after it. A name that
 * ends with a slash includes all that is in the folder.
 */
const LAYERS = {
  core: [
    "index.ts",
    "unstable.ts",
    "plugin.ts",
    "bridge/",
    "route/",
    "config/",
    "plugin/",
    "contract/",
    "message/",
    "errors/",
    "util/",
    "slots.ts",
  ],
  sdk: [
    "index.ts",
    "tables.ts",
    "commands.ts",
    "unstable.ts",
    "tables/sink/",
    "tables/source/",
    "tables/inference/",
    "source/",
    "sink/",
    "connector/",
    "stage/",
    "tables/changes/",
    "commands/",
    "position/",
    "state/",
    "metadata/",
    "options/",
    "template/",
    "tables/values/",
    "metrics.ts",
    "retry-store.ts",
    "errors.ts",
    "async.ts",
    "pattern.ts",
    "load-re2.cjs",
    "load-re2.d.cts",
  ],
};

/** Forbids each layer of a package to import an earlier one. A file in no layer may neither import nor be imported. */
function layerRules([name, layers]) {
  const src = `^packages/${name}/src/`;
  const paths = layers.map((layer) => src + layer.replaceAll(".", "\\.") + (layer.endsWith("/") ? "" : "$"));

  const upward = paths.slice(1).map((path, index) => ({
    name: `${name}-imports-higher-layer`,
    comment: `${layers[index + 1]} may import only what follows it in LAYERS. Move the shared code down.`,
    severity: "error",
    from: { path },
    to: { path: paths.slice(0, index + 1) },
  }));

  const unlisted = { path: src, pathNot: paths };
  const unlistedRule = {
    name: `${name}-file-has-no-layer`,
    comment: "Move the file into a folder of LAYERS, or add it to that list in .dependency-cruiser.mjs.",
    severity: "error",
  };
  return [...upward, { ...unlistedRule, from: unlisted, to: {} }, { ...unlistedRule, from: {}, to: unlisted }];
}

const ROUTE = "^packages/core/src/route/";

/** The parts of the route runtime, in the direction of its calls. See packages/core/INTERNALS.md. */
const ROUTE_LAYERS = [
  "route",
  "connection",
  "pump",
  "flow/reader",
  "flow/dispatcher",
  "flow/batch-run",
  "flow/(task-list|worklist|output)",
  "flow/committer",
];

/** Forbids each layer, and all the rest of route/, to import an earlier layer. */
const routeDirectionRules = ROUTE_LAYERS.map((layer, index) => ({
  name: "route-imports-earlier-stage",
  comment: "Calls go from Route to Committer. A stage reaches an earlier one only through state/.",
  severity: "error",
  from: { path: ROUTE, pathNot: `${ROUTE}(scheduler|${ROUTE_LAYERS.slice(0, index + 1).join("|")})\\.ts$` },
  to: { path: `${ROUTE}${layer}\\.ts$` },
}));

/** @type {import("dependency-cruiser").IConfiguration} */
export default {
  forbidden: [
    {
      name: "library-imports-plugin-or-app",
      comment: "Libraries import only other libraries.",
      severity: "error",
      from: { path: "^packages/", pathNot: "^packages/bridge/" },
      to: { path: "^(plugins|templates|apps)/" },
    },
    {
      name: "bridge-imports-connector-or-app",
      comment: "@mqb/bridge includes only @mqb/standard. A service passes the other plugins to createBridge.",
      severity: "error",
      from: { path: "^packages/bridge/" },
      to: { path: "^(plugins|templates|apps)/", pathNot: "^plugins/standard/" },
    },
    {
      name: "library-or-plugin-imports-bridge",
      comment: "@mqb/bridge is a layer above the plugins, like the CLI.",
      severity: "error",
      from: { path: "^(packages|plugins|templates)/", pathNot: "^packages/bridge/" },
      to: { path: "^packages/bridge/" },
    },
    {
      name: "plugin-imports-plugin-or-app",
      comment: "Plugins import only libraries. Move shared code to packages/.",
      severity: "error",
      from: { path: "^((?:plugins|templates)/[^/]+)/" },
      to: { path: "^(plugins|templates|apps)/", pathNot: "^$1/" },
    },
    {
      name: "plugin-imports-core",
      comment: "Plugins import the entries of @mqb/sdk, which include the parts of core that they may use.",
      severity: "error",
      from: { path: "^(plugins|templates)/" },
      to: { path: "^packages/core/" },
    },
    {
      name: "stable-plugin-imports-unstable",
      comment: "These plugins import only the stable entries of docs/stability.md, and @mqb/sdk/commands.",
      severity: "error",
      from: { path: STABLE_ONLY },
      to: { path: "^packages/", pathNot: "^packages/(sdk/src/(index|tables|commands)|net/src/index)\\.ts$" },
    },
    ...Object.entries(LAYERS).flatMap(layerRules),
    ...routeDirectionRules,
    {
      name: "route-support-imports-flow",
      comment: "The stages use the other folders of route/, and not the reverse.",
      severity: "error",
      from: { path: `${ROUTE}(state|status|failure|handler|source)/` },
      to: { path: `${ROUTE}flow/` },
    },
    {
      name: "stage-inspects-error",
      comment:
        "flow/ and state/ may create errors, but get what an error means from failure/interpret.ts and Attempts.",
      severity: "error",
      from: { path: `${ROUTE}(flow|state)/` },
      to: { path: "^packages/core/src/(errors/|route/failure/decide)", pathNot: "/errors/errors\\.ts$" },
    },
    {
      name: "app-imports-plugin",
      comment: "Apps use plugins only through the discovery of @mqb/host.",
      severity: "error",
      from: { path: "^apps/[^/]+/src/" },
      to: { path: "^plugins/" },
    },
    {
      name: "unresolved-workspace-import",
      comment: "An import that cannot be resolved would bypass the other rules. Declare it in package.json.",
      severity: "error",
      from: {},
      to: { path: "^(@mqb/|\\.)", couldNotResolve: true },
    },
    {
      name: "import-cycle",
      comment: "Modules must not import each other, even through type-only or dynamic imports.",
      severity: "error",
      from: {},
      to: { circular: true },
    },
  ],
  options: {
    doNotFollow: { path: "node_modules" },
    tsPreCompilationDeps: true,
    skipAnalysisNotInRules: true,
    enhancedResolveOptions: {
      exportsFields: ["exports"],
      conditionNames: ["@mqb/source", "import", "node", "default"],
    },
  },
};
