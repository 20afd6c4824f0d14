import { type ConfiguredRoute, shownPath, withShownPaths } from "@mqb/config";
import { createBridge, formatPath, type ResolvedEndpoint } from "@mqb/core";
import { describeError, fromLetterRecord, replied, silentLogger } from "@mqb/core/plugin";
import { writesLetterRecords } from "@mqb/core/unstable";
import * as z from "zod";
import {
  errorsOf,
  invalidConfiguration,
  type LoadedConfiguration,
  loadRunnable,
  selectRoutes,
} from "../../configuration/load.ts";
import { hostErrors } from "../../errors.ts";
import { defineOperation, type OperationContext } from "../../operation.ts";
import { asTrial, runTrial } from "../trial-run.ts";
import { differences, messageOf, parseCases, type TestCase, type Written } from "./cases.ts";
import { type TestDouble, testRegistry } from "./registry.ts";

export const routeTest = defineOperation({
  name: "route_test",
  description: "Run messages through routes without their sources, sinks and state stores, and compare the results",
  // Middlewares and handlers run unrestricted, and their code can have any effect.
  mutates: true,
  // The caller chooses the input of handlers, and of middlewares that hold keys.
  privileged: true,
  input: z.strictObject({
    document: z.string().describe("The test cases as YAML or JSON"),
    source: z.string().default("the test document").describe("Its name in error messages"),
  }),
  output: z.array(z.object({ name: z.string(), route: z.string(), ok: z.boolean(), failures: z.array(z.string()) })),
  async run({ document, source }, context) {
    const cases = parseCases(document, source);
    const loaded = await loadRunnable(context);
    const results = [];
    for (const testCase of cases) {
      context.signal.throwIfAborted();
      const { name, route } = testCase;
      const [selected, another] = selectRoutes(loaded, route === undefined ? [] : [route]);
      if (!selected || another)
        throw hostErrors.INVALID_TESTS({
          source,
          problems: [`"${name}" must name its route, unless there is exactly one`],
        });
      const failures = await runCase(testCase, selected, loaded, context);
      results.push({ name, route: selected.name, ok: failures.length === 0, failures });
    }
    return results;
  },
});

async function runCase(
  testCase: TestCase,
  configured: ConfiguredRoute,
  loaded: LoadedConfiguration,
  { signal, bridgeOptions, redactor }: OperationContext,
): Promise<string[]> {
  const { name, config, plan, expansion } = configured;
  if (!plan) throw invalidConfiguration(loaded.name, errorsOf(configured));
  const letterRoles = plan.deadLetter ? rolesOf(plan.deadLetter, "dead_letters") : [];
  const sinks = [...rolesOf(plan.input, "output"), ...rolesOf(plan.output, "output"), ...letterRoles];
  const roles = new Map(sinks.map(([path, role]) => [shownPath(path, expansion), role]));
  const responses = new Map(Object.entries(testCase.responses).map(([path, list]) => [path, list.map(messageOf)]));
  const paths = `the route has ${[...roles.keys()].join(", ")}`;
  const unknownPaths = [...responses.keys()].filter((path) => !roles.has(path));
  const failures: string[] = [];
  const written: Record<Role, Written[]> = { output: [], dead_letters: [], request: [] };
  const double: TestDouble = {
    input: testCase.input.map(messageOf),
    settled(disposition) {
      if (disposition?.type === "nack") failures.push(`a message was nacked: ${describeError(disposition.error)}`);
      if (disposition?.type === "reply" && plan.input.input.replies)
        written.output.push({ sink: "reply", message: disposition.message.detach() });
    },
    write(batch, path) {
      const sink = shownPath(path, expansion);
      const role = roles.get(sink) ?? "output";
      // A test expects the same letter whether `dead_letter` is a file or a table.
      const isRecord = sink.startsWith("dead_letter") && plan.deadLetter && writesLetterRecords(plan.deadLetter);
      for (const stored of batch) {
        const letter = isRecord ? fromLetterRecord(stored) : undefined;
        written[role].push({ sink, message: letter ?? stored.detach() });
      }
      const queue = responses.get(sink);
      if (queue) return Array.from(batch, () => replied(queue.length > 1 ? queue.shift()! : queue[0]!));
      if (role === "request") failures.push(`${sink} was queried, but the test has no responses for it`);
      return undefined;
    },
  };
  const registry = testRegistry(loaded.registry, double);
  const bridge = createBridge({ ...bridgeOptions, registry, endpoints: loaded.endpoints, log: silentLogger });
  // Middlewares that persist state without a state store check this flag.
  bridge.local("mqb:test", () => true);
  const route = bridge.route<unknown>(name, { ...asTrial(config, plan), concurrency: 1 }, { letterFile: false });
  const { outcome, error, drops } = await runTrial(route, signal);
  signal.throwIfAborted();
  if (outcome === "failed") failures.push(`the route failed: ${describeError(error)}`);
  const dropped = drops.reduce((sum, { count }) => sum + count, 0);
  if (dropped !== testCase.dropped)
    failures.push(
      [`dropped: expected ${testCase.dropped}, got ${dropped}`, ...drops.map(({ cause }) => cause)].join("; "),
    );
  return [
    // These stay as the test spells them, because a translated path could be one that the route has.
    ...unknownPaths.map((path) => `responses: no ${path}; ${paths}`),
    ...new Set(failures.map((failure) => withShownPaths(failure, expansion))),
    ...differences("output", testCase.output, written.output, redactor),
    ...differences("dead_letters", testCase.dead_letters, written.dead_letters, redactor),
  ];
}

/** `request` is an endpoint that a middleware queries. */
type Role = "output" | "dead_letters" | "request";

/** The role of each sink, by config path. */
function rolesOf(endpoint: ResolvedEndpoint, role: Role): [string, Role][] {
  const own: [string, Role][] =
    endpoint.side === "output" && !endpoint.definition.structural ? [[formatPath(endpoint.path), role]] : [];
  const nested = endpoint.children.flatMap((child) => {
    const owner = endpoint.middlewares.find(({ children }) => children.includes(child));
    if (!owner) return rolesOf(child, role);
    return rolesOf(child, owner.definition.deadLetters ? "dead_letters" : "request");
  });
  return [...own, ...nested];
}
