import { deepEqual, equal, ok } from "node:assert/strict";
import type { Route } from "@mqb/core";
import { describeError, isMqbError, kindOf, type Side } from "@mqb/core/plugin";
import { CollectingPublisher } from "../../fakes/collecting-publisher.ts";
import { ScriptedConsumer } from "../../fakes/scripted-consumer.ts";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { ReplayingSource } from "../replaying-source.ts";
import { input, invalidConfigs, output, requires } from "../requirements.ts";
import { trackHandles } from "../resources.ts";
import { secretsOf } from "../secrets.ts";
import type { InvalidConfig } from "../types.ts";

export const configValidation: readonly ConnectorScenario[] = [
  {
    name: "a source rejects an unknown key and names it",
    skipReason: requires(input),
    run: (lab) => namesUnknownKey(lab, "input"),
  },
  {
    name: "a sink rejects an unknown key and names it",
    skipReason: requires(output),
    run: (lab) => namesUnknownKey(lab, "output"),
  },
  {
    name: "an invalid configuration fails with a coded config error and leaks nothing",
    skipReason: requires(invalidConfigs),
    async run(lab) {
      for (const { name, side, config } of lab.tested.fixture.invalidConfigs!) {
        using tracker = trackHandles();
        const error = await openError(lab, side, config);
        ok(error !== undefined, `${name}: it was opened`);
        ok(kindOf(error, "retryable") === "config", `${name}: ${describeError(error)} is not of kind config`);
        ok(isMqbError(error) && error.code, `${name}: ${describeError(error)} has no code`);
        const text = `${describeError(error)} ${error.hint ?? ""}`;
        for (const secret of secretsOf(lab.subject.definition.schema, config)) {
          ok(!text.includes(secret), `${name}: the error contains a secret`);
        }
        deepEqual(await tracker.leaked(lab.waitTimeoutMs), [], `${name}: something is left open`);
      }
    },
  },
];

async function namesUnknownKey(lab: ConnectorLab, side: Side): Promise<void> {
  const config = lab.target[side];
  // Strings and lists have no keys.
  if (typeof config !== "object" || config === null || Array.isArray(config)) return;
  const error = await openError(lab, side, { ...config, no_such_option: 1 });
  ok(error !== undefined, "it was opened");
  ok(describeError(error).includes("no_such_option"), `the key is not named: ${describeError(error)}`);
}

/** The error that rejects the configuration, from the schema, `check` or `open`. */
async function openError(lab: ConnectorLab, side: Side, config: unknown): Promise<unknown> {
  try {
    // Creating the route runs the schema and `check`. Other errors appear on `open`.
    if (side === "input") lab.routes.from(new CollectingPublisher(), { config });
    else lab.routes.into(new ScriptedConsumer(), { config });
    const endpoint = side === "input" ? await lab.consumer({ config }) : await lab.publisher({ config });
    await endpoint.close();
    return undefined;
  } catch (error) {
    return error;
  }
}

/** Retrying cannot fix wrong credentials, topics or TLS names. */
export const failFast: ConnectorScenario = {
  name: "a route with an invalid configuration fails immediately with a coded error and does not retry",
  skipReason: requires(invalidConfigs),
  async run(lab) {
    for (const invalid of lab.tested.fixture.invalidConfigs!) {
      const opened = lab.routes.openCount;
      const error = await startError(lab, invalid);
      ok(error !== undefined, `${invalid.name}: the route runs`);
      equal(kindOf(error, "retryable"), "config", `${invalid.name}: ${describeError(error)}`);
      ok(isMqbError(error) && error.code, `${invalid.name}: ${describeError(error)} has no code`);
      const times = lab.routes.openCount - opened;
      ok(times <= 1, `${invalid.name}: it was opened ${times} times`);
    }
  },
};

async function startError(lab: ConnectorLab, invalid: InvalidConfig): Promise<unknown> {
  let route: Route;
  try {
    route = createRoute(lab, invalid);
  } catch (error) {
    return error;
  }
  try {
    await lab.withTimeout(route.start(), `${invalid.name}: the start of the route`);
    return undefined;
  } catch (error) {
    return error;
  } finally {
    await lab.withTimeout(route.stop({ graceMs: 0 }), "the stop of the route");
  }
}

function createRoute(lab: ConnectorLab, { side, config }: InvalidConfig): Route {
  if (side === "input") return lab.routes.from(new CollectingPublisher(), { config });
  return lab.routes.into(new ReplayingSource(lab.messages(1)), { config });
}
