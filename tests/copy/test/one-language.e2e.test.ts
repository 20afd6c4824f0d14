import { checkConfiguration, loadConfiguration, uris } from "@mqb/config";
import { createBridge, createRegistry, isMap, isMqbError, type ResolvedEndpoint, type RoutePlan } from "@mqb/core";
import { integer, pick, type Random, randomFrom } from "@mqb/testkit";
import { expect, it } from "vitest";
import { SOURCES, TARGETS } from "./plans/cases.ts";
import { hostContexts, importSource } from "./plans/planner.ts";

const COMMANDS = 300;
/** Some options default to the name of the route, and this is that of a copy. */
const NAME = "copy";
const STEPS = [
  "filter?price > 5 AND name LIKE 'A'",
  "edit?rename.price=amount",
  "edit?set.label=${payload:id}",
  "deduplication?key=id",
  "transform?mapping.id=id",
  "flatten",
  "limiter?messages_per_second=10",
  "retry?max_attempts=3",
  "timeout?timeout_ms=5000",
  "dlq?endpoint=dead.jsonl",
];

/** The options that say whether a route ends, and where it keeps its position and state. */
const LIFECYCLE: readonly RegExp[] = [
  /^input 0 \w+\.(checkpoint_store|cursor_id|group_id|group|durable|consumer_id|slot_name|peek|subscriber_mode) /,
  /^input 0 mqtt\.(clean_session|client_id|session_expiry_interval) /,
  // A route reads an exchange through a queue of its own.
  /^input 0 amqp\.(queue|no_declare_queue|stream_offset|subscribe_mode) /,
  /^input 0 mongodb\.consume /,
  /^input \d+ deduplication\.store /,
  // The next run of a route could not append to a single object, so it rolls.
  /^output 0 object_store\.(single_object|roll_bytes) /,
];

/** The options of both ends and of their steps, as lines such as `input 0 filter.lenient = true`. */
function optionsOf({ input, output }: RoutePlan): string[] {
  return [...linesOf(input, "input"), ...linesOf(output, "output")];
}

function linesOf({ type, config, middlewares }: ResolvedEndpoint, side: string): string[] {
  const components = [{ name: type, config }, ...middlewares.filter(({ name }) => name !== "metrics")];
  return components.flatMap(({ name, config: options }, index) => [
    `${side} ${index} ${name}`,
    ...Object.entries(isMap(options) ? options : { value: options }).map(
      ([option, value]) => `${side} ${index} ${name}.${option} = ${JSON.stringify(value)}`,
    ),
  ]);
}

function withoutLifecycle(plan: RoutePlan): string[] {
  const lines = optionsOf(plan).filter((line) => !LIFECYCLE.some((option) => option.test(line)));
  if (plan.input.type !== "mongodb") return lines;

  // A copy scans a collection, so only the target of a route has changes to apply.
  return lines
    .filter((line) => !/^output 0 \w+\.apply_changes /.test(line))
    .map((line) => line.replaceAll(',"apply_changes":true', ""));
}

function randomUri(random: Random, endpoints: Readonly<Record<string, string>>): string {
  const steps = Array.from({ length: integer(random, 0, 2) }, () => pick(random, STEPS));
  return [pick(random, Object.values(endpoints)), ...steps].join("|");
}

function withMetrics(random: Random, uri: string): string {
  const parts = uri.split("|");
  return parts.toSpliced(integer(random, 1, parts.length), 0, "metrics").join("|");
}

it("expands random commands alike in copy, init and the library, and metrics changes nothing", async () => {
  const { prepareCopy } = await importSource("packages/host/src/operations/copy/prepare.ts");
  const { init } = await importSource("packages/host/src/operations/init.ts");
  const { discoverPlugins } = await importSource("packages/host/src/plugins/discover.ts");
  const { loadAll } = await importSource("packages/host/src/plugins/load.ts");
  const createContext = await hostContexts();
  const { plugins } = await loadAll(discoverPlugins(createContext()));
  const registry = createRegistry([...plugins, uris]);
  const bridge = createBridge({ registry });

  const planCopy = async (source: string, target: string, flags = {}): Promise<RoutePlan | undefined> => {
    try {
      return (await prepareCopy({ source, target, consume: true, ...flags }, createContext())).plan;
    } catch (error) {
      if (isMqbError(error)) return undefined;
      throw error;
    }
  };
  const planRoute = (route: object): RoutePlan => {
    const { plan, problems } = bridge.check(NAME, route);
    return plan ?? expect.unreachable(JSON.stringify([route, problems]));
  };

  const random = randomFrom(1);
  const counts = { compared: 0, resumed: 0 };
  for (let round = 0; round < COMMANDS; round++) {
    const [from, to] = [randomUri(random, SOURCES), randomUri(random, TARGETS)];
    const measured = { from: withMetrics(random, from), to: withMetrics(random, to) };
    const command = `mqb copy "${from}" "${to}"`;
    const copy = await planCopy(from, to);
    if (!copy) continue;
    // A copy scans a collection, but a route follows its changes, which must not be deduplicated by their columns.
    const { problems } = bridge.check(NAME, { from, to });
    if (
      from.startsWith("mongodb") &&
      problems.some(({ code, level }) => code === "MQB_CONFIG_CHANGES" && level === "error")
    )
      continue;
    // Only changes have this metadata, so the copy adds a check for it that the route does not need.
    if (from.startsWith("mongodb") && to.includes("mqb.change.")) continue;
    // A route keeps the keys of `deduplication` on disk, so it cannot write a single object.
    if (problems.some(({ code, message }) => code === "MQB_CONFIG_LOAD" && message.includes("deduplication"))) continue;
    counts.compared++;

    const { text } = await init.run({ from, to, name: NAME, file: "mqb.yaml" }, createContext());
    const document = loadConfiguration([{ name: "mqb.yaml", text, format: "yaml" }], {});
    const [configured] = checkConfiguration(document, registry, { concurrency: 1, batch_size: 512 }).routes;
    const lifecycle = { exit_on_empty: copy.options.exitOnEmpty };
    const library = planRoute({ from, to, ...lifecycle });

    expect(configured?.plan && optionsOf(configured.plan), command).toEqual(optionsOf(library));
    expect(withoutLifecycle(library), command).toEqual(withoutLifecycle(copy));
    expect(optionsOf(planRoute({ ...measured, ...lifecycle })), command).toEqual(optionsOf(library));

    // With --resume, the options include the name of the position.
    for (const flags of [{}, { resume: true }]) {
      const plain = await planCopy(from, to, flags);
      const counted = await planCopy(measured.from, measured.to, flags);
      expect(counted && optionsOf(counted), command).toEqual(plain && optionsOf(plain));
      if (plain && flags.resume) counts.resumed++;
    }
  }

  expect(counts.compared).toBeGreaterThan(COMMANDS / 2);
  expect(counts.resumed).toBeGreaterThan(COMMANDS / 10);
});

it("gives jobs that differ in one end different names in init", async () => {
  const { init } = await importSource("packages/host/src/operations/init.ts");
  const createContext = await hostContexts();
  const targets = ["https://b/billing", "https://b/shipping", "postgres://u@b/x?table=t", "postgres://u@c/x?table=t"];

  const names = new Set();
  for (const to of targets) {
    const { text } = await init.run({ from: SOURCES["kafka"], to, file: "mqb.yaml" }, createContext());
    names.add(loadConfiguration([{ name: "mqb.yaml", text, format: "yaml" }], {}).routes[0]?.name);
  }
  expect(names.size).toBe(targets.length);
});

it("reports a mistake in a step, and nothing that only follows from it", async () => {
  const { discoverPlugins } = await importSource("packages/host/src/plugins/discover.ts");
  const { loadAll } = await importSource("packages/host/src/plugins/load.ts");
  const { plugins } = await loadAll(discoverPlugins((await hostContexts())()));
  const bridge = createBridge({ registry: createRegistry([...plugins, uris]) });
  const errorsOf = (route: object) =>
    bridge.check(NAME, route).problems.flatMap(({ level, message }) => (level === "error" ? [message] : []));

  const falseErrors: string[] = [];
  for (const from of Object.values(SOURCES)) {
    for (const to of Object.values(TARGETS)) {
      if (errorsOf({ from, steps: [{ filter: "total > 1" }], to }).length > 0) continue;

      const errors = errorsOf({ from, steps: [{ filter: "total >" }], to });
      if (errors.length !== 1) falseErrors.push(`${from} to ${to}: ${errors.join("; ")}`);
    }
  }
  expect(falseErrors).toEqual([]);
});
