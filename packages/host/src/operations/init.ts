import { createHash } from "node:crypto";
import {
  checkConfiguration,
  type Environment,
  expandRoute,
  loadConfiguration,
  parseUri,
  secretsOfPlan,
  uriSecrets,
  withReferences,
} from "@mqb/config";
import { formatPath, isMap, type ResolvedEndpoint, type RoutePlan } from "@mqb/core";
import * as z from "zod";
import { checkWithPlugins, errorsOf, ROUTE_DEFAULTS } from "../configuration/load.ts";
import type { HostContext } from "../context.ts";
import { hostErrors } from "../errors.ts";
import { defineOperation, verbatim } from "../operation.ts";
import { discoverPlugins } from "../plugins/discover.ts";

type Uris = Readonly<Record<"from" | "to", string>>;

interface RouteTemplate extends Uris {
  readonly name: string;
  readonly file: string;
  readonly plan: RoutePlan;
}

const FILE_NAME = /\.(?:[ct]sv|jsonl?|ndjson|parquet|txt|log)\b/i;
const RESOURCE_OPTIONS = ["table", "collection", "topic", "subject", "queue", "stream", "channel", "index"];
/** The route's name until its ends are known. */
const DRAFT_NAME = "route";
/** The name is part of those of consumer groups and replication slots, and a slot's has at most 63 characters. */
const MAX_LABEL_LENGTH = 20;
const DIGEST_LENGTH = 6;

export const init = defineOperation({
  name: "init",
  description: "Generate a commented configuration with one route from two endpoint URIs",
  mutates: false,
  privileged: true,
  input: z.strictObject({
    from: z.string(),
    to: z.string(),
    name: z.string().optional().describe("The route's name, which also names its position. Default: from both ends"),
    file: z.string().default("config.yml").describe("The file name that the comments mention"),
  }),
  output: verbatim(
    z.object({
      text: z.string(),
      variables: z.array(z.string()).describe("The environment variables that replace the secrets of the URIs"),
    }),
  ),
  async run({ from, to, file, name: given }, context) {
    const { environment, redactor } = context;
    const inserted = uriSecrets(`${from} ${to}`, environment);
    redactor.learn([from, to]);
    redactor.addLater(() => inserted);

    const { plan, identity } = await planOf({ from, to }, given ?? DRAFT_NAME, context);
    const secrets = [...inserted, ...secretsOfPlan(plan)];
    redactor.addLater(() => secrets);

    // Two jobs with one name would share a consumer group, and each would get only a part of the messages.
    const digest = createHash("sha256").update(identity).digest("hex").slice(0, DIGEST_LENGTH);
    const name = given ?? `${labelOf(plan.input, context)}_to_${labelOf(plan.output, context)}_${digest}`;
    const { uris, names } = withReferences({ from, to }, secrets, name);
    return { text: render({ ...uris, name, file, plan }), variables: [...names] };
  },
});

/**
 * Validates the route as `mqb check` will. Like a copy, it ends by itself if its source is a file or a table.
 * @throws A `config` error if it is invalid.
 */
async function planOf(uris: Uris, name: string, context: HostContext): Promise<{ plan: RoutePlan; identity: string }> {
  const environment = { ...variablesOf(uris.from, context.environment), ...variablesOf(uris.to, context.environment) };
  const draft = (drains: boolean) => {
    const text = JSON.stringify({ routes: { [name]: { ...uris, exit_on_empty: drains } } }, null, 2);
    return loadConfiguration([{ name: "the route", text, format: "json" }], environment);
  };

  const following = draft(false);
  const route = following.routes[0]?.config;
  context.redactor.learn(route);

  const baseDir = context.cwd;
  const checked = await checkWithPlugins(following, discoverPlugins(context), (registry) => {
    const { from, to } = route as Uris;
    const copy = expandRoute(name, { from, to }, registry, { copy: {}, baseDir });
    return checkConfiguration(draft(copy.config?.["exit_on_empty"] === true), registry, ROUTE_DEFAULTS, { baseDir });
  });
  const { plan, expansion } = checked.routes[0] ?? {};
  if (plan && expansion?.identity) return { plan, identity: expansion.identity() };

  // The user never sees the draft, so its line numbers would not help.
  const problems = errorsOf(checked).map(({ path, message, hint }) => {
    return `${formatPath(path.slice(2))}: ${message}${hint === undefined ? "" : `; ${hint}`}`;
  });
  throw hostErrors.CONFIG_INVALID({ source: "the route", problems });
}

/**
 * The variables that a URI refers to. One that is unset stands for itself, because the file may run on another machine.
 * @throws A `config` error if the scheme depends on an unset one, as in `$NATS/orders`.
 */
function variablesOf(uri: string, environment: Environment): Environment {
  const [, leading, rest = ""] = /^(\$\{?\w+\}?)(?=$|[/?|])(.*)$/s.exec(uri) ?? [];
  if (leading !== undefined && !FILE_NAME.test(rest)) parseUri(`${leading}/`, "input", environment);

  const variables: Record<string, string | undefined> = {};
  for (const [, name = ""] of uri.matchAll(/\$\{?(\w+)/g)) variables[name] = environment[name];
  // A lowercase `$name` is more likely an operator of a query, or part of a password.
  for (const [, braced, bare = ""] of uri.matchAll(/\$\{(\w+)\}|\$([A-Z_][A-Z\d_]*)\b/g))
    variables[braced ?? bare] ??= `$${braced ?? bare}`;
  return variables;
}

/** Names an end after its file, such as `orders_csv`, or after its system and its table or topic, such as `kafka_orders`. */
function labelOf({ type, definition, config }: ResolvedEndpoint, { redactor }: HostContext): string {
  const options = isMap(config) ? config : {};
  const text = (key: string): string | undefined => {
    const value = options[key];
    return typeof value === "string" && value !== DRAFT_NAME ? redactor.text(value) : undefined;
  };

  const [, scheme = type, host] = /^(\w+):(?!\d)(?:\/\/(?:.*@)?([^/:?]*))?/.exec(text("url") ?? "") ?? [];
  const resource = [definition.nameField ?? [], RESOURCE_OPTIONS].flat().map(text).find(Boolean) ?? host ?? "";
  const fileName = text("path")?.split("/").findLast(Boolean);

  const words = (fileName ?? `${scheme} ${resource}`).toLowerCase().match(/[a-z\d]+/g) ?? [type];
  return words.join("_").slice(0, MAX_LABEL_LENGTH);
}

function render({ name, file, from, to, plan }: RouteTemplate): string {
  const path = /[\s"\\]/.test(file) ? JSON.stringify(file) : file;
  const schemes = [...new Set([plan.input.scheme, plan.output.scheme])];

  return `# mqb configuration
#   mqb check -c ${path}      validates it
#   mqb explain -c ${path}    describes its routes and their delivery guarantees
#   mqb run -c ${path}        runs it
#   ${schemes.map((scheme) => `mqb describe ${scheme}`).join(", ")}: examples and options
# \${NAME} expands to an environment variable. Use variables for passwords.

# log_level: info               # debug, info, warn, error or off; per module: info,kafka=debug

routes:
  # The position is stored under the route's name, so a renamed route starts anew.
  ${JSON.stringify(name)}:
    from: ${JSON.stringify(from)}
    # steps:                    # in this order
    #   - filter: amount > 0
    to: ${JSON.stringify(to)}
    # dead_letter: rejected.jsonl   # keep the messages that fail, instead of stopping
    ${plan.options.exitOnEmpty ? "exit_on_empty: true  " : "# exit_on_empty: true"}       # end when the source is empty
    # concurrency: 1            # batches in flight; more than 1 can reorder messages
    # batch_size: 512           # maximum messages per batch
    # required_delivery: at_least_once   # do not start with a weaker guarantee
`;
}
