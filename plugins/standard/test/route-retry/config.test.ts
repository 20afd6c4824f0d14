import { createBridge, createRegistry } from "@mqb/core";
import type { Message } from "@mqb/core/plugin";
import { CollectingPublisher, fakePlugin, ScriptedConsumer } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { type Capabilities, setUp } from "./setup.ts";

const ENDPOINTS = { input: { source: {} }, output: { sink: {} } };
const RETRY_STEP = { retry: { max_attempts: 2 } };
const run = (message: Message) => message;

function check(route: object, capabilities?: Capabilities) {
  return setUp(capabilities).bridge.check("r", { ...ENDPOINTS, ...route });
}

/** Returns each error as `path: message (hint)`. */
function errorsOf(route: object, capabilities?: Capabilities): string[] {
  const errors = check(route, capabilities).problems.filter(({ level }) => level === "error");
  return errors.map(({ path, message, hint }) => `${path.join(".")}: ${message}${hint ? ` (${hint})` : ""}`);
}

describe("the option retry", () => {
  it.each([
    [
      ["500ms", "10s"],
      [500, 10_000],
    ],
    [{ after: ["1s"], store: null, key: null }, [1000]],
    [{ after: ["1m", "1h", "24d"], store: "none" }, [60_000, 3_600_000, 24 * 86_400_000]],
  ])("reads %j, and allows one attempt more than it has delays", (retry, delaysMs) => {
    expect(check({ retry }).plan).toMatchObject({ retry: { delaysMs }, options: { maxAttempts: delaysMs.length + 1 } });
  });

  it.each<[unknown, RegExp]>([
    [[], /^retry: .*expected a list of delays, such as \[1s, 1m, 1h\]/],
    ["1s", /^retry: .*expected a list of delays/],
    [3, /^retry: .*expected a list of delays/],
    [{}, /^retry.*after/],
    [{ after: "1s" }, /^retry\.after: .*expected a list of delays/],
    [{ after: [] }, /^retry\.after: .*expected a list of delays/],
    [[1000], /^retry\.0: .*expected a duration with a unit, such as 1m/],
    [["1s", "soon"], /^retry\.1: .*expected a duration with a unit/],
    [{ after: ["-1s"] }, /^retry\.after\.0: .*expected a duration with a unit/],
    [{ after: ["25d"], store: "none" }, /^retry\.after\.0: .*expected at most 24d/],
    [{ after: ["1s"], store: 1 }, /^retry\.store: .*expected the URL of a database, or none/],
    [{ after: ["1s"], store: "" }, /^retry\.store: .*expected the URL of a database, or none/],
    [{ after: ["1s"], key: "" }, /^retry\.key: .*expected a field, a template or a function/],
    [{ after: ["1s"], key: 1 }, /^retry\.key: .*expected a field, a template or a function/],
    [{ after: ["1s"], key: "${payload:id|nothing}" }, /^retry\.key: .*nothing/],
    [{ after: ["1s"], stor: "none" }, /^retry\.stor: .*no field "stor".*"store"/],
    [{ max_attempts: 3 }, /^retry\.max_attempts: .*write the delays.*set max_attempts on the route/],
    [["1s", "11s"], /^retry.*store/],
  ])("rejects %j", (retry, error) => {
    expect(errorsOf({ retry })).toEqual([expect.stringMatching(error)]);
  });

  it("names the plugin that it needs", () => {
    const fakes = fakePlugin({
      source: { consumer: new ScriptedConsumer() },
      sink: { publisher: new CollectingPublisher() },
    });
    const { problems } = createBridge({ registry: createRegistry([fakes]) }).check("r", {
      ...ENDPOINTS,
      retry: ["1s"],
    });
    expect(problems).toMatchObject([{ level: "error", message: '"retry" needs the plugin @mqb/standard' }]);
  });
});

describe("a route with retry", () => {
  const keyed = { retry: { after: ["1s"], key: "id" } };
  const withStep = { sink: {}, middlewares: [RETRY_STEP] };

  it.each<[string, object, Capabilities, RegExp]>([
    ["clients that wait", {}, { input: { listener: true } }, /senders of this route wait.*second route/],
    ["requests to answer", { output: { response: {} } }, { input: { replies: true } }, /senders of this route wait/],
    [
      "a load",
      { exit_on_empty: true },
      { input: { advances: false }, output: { load: { setting: "load_mode: replace", replaces: true } } },
      /as one unit.*\(remove retry\)/,
    ],
    ["a retry step", { output: withStep }, {}, /both retry and a retry step.*remove the step/],
    ["a retry step in a branch", { output: { fanout: [{ dead: {} }, withStep] } }, {}, /both retry and a retry step/],
    ["a key for change events", keyed, { input: { changes: true } }, /breaks their transactions \(remove retry\.key\)/],
    ["two keys", { ...keyed, handler: { run, key: "customer" } }, {}, /differs from the key of the handler/],
  ])("is refused with %s", (_, route, capabilities, error) => {
    expect(errorsOf({ retry: ["1s"], ...route }, capabilities)).toEqual([expect.stringMatching(error)]);
    expect(errorsOf({ ...route, retry: null }, capabilities)).toEqual([]);
  });

  it("is refused with two key functions that have the same source text", () => {
    const keyBy = (field: string) => (message: Message) => (message.json() as Record<string, string>)[field];
    const route = { retry: { after: ["1s"], key: keyBy("id") }, handler: { run, key: keyBy("customer") } };
    expect(errorsOf(route)).toEqual([expect.stringMatching(/differs from the key of the handler/)]);
  });

  it.each<[string, object, Capabilities]>([
    ["a listener that answers at once", {}, { input: { listener: true, redelivery: "none" } }],
    ["a retry step for dead letters", { output: { sink: {}, middlewares: [{ dlq: { endpoint: withStep } }] } }, {}],
    ["change events, without a key", {}, { input: { changes: true } }],
    ["the key of its handler", { ...keyed, handler: { run, key: "id" } }, {}],
    ["the key of its handler, as a template", { ...keyed, handler: { run, key: "${payload:id}" } }, {}],
  ])("is accepted with %s", (_, route, capabilities) => {
    expect(errorsOf({ retry: ["1s"], ...route }, capabilities)).toEqual([]);
  });
});
