import { deepEqual, ok } from "node:assert/strict";
import { describeError, isMqbError, kindOf, type Side } from "@mqb/core/plugin";
import { CollectingPublisher } from "../../fakes/collecting-publisher.ts";
import { ScriptedConsumer } from "../../fakes/scripted-consumer.ts";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { newResources } from "../resources.ts";
import { secretsOf } from "../secrets.ts";
import { badConfigs, input, output, unless } from "../skip-reasons.ts";

export const badConfig: readonly ConnectorScenario[] = [
  {
    name: "a source rejects an unknown key and names it",
    skipReason: unless(input),
    run: (lab) => namesUnknownKey(lab, "input"),
  },
  {
    name: "a sink rejects an unknown key and names it",
    skipReason: unless(output),
    run: (lab) => namesUnknownKey(lab, "output"),
  },
  {
    name: "an invalid configuration fails with a coded config error and leaks nothing",
    skipReason: unless(badConfigs),
    async run(lab) {
      for (const { name, side, config } of lab.tested.fixture.invalidConfigs!) {
        using opened = newResources();
        const error = await refusal(lab, side, config);
        ok(error !== undefined, `${name}: it was opened`);
        ok(kindOf(error, "retryable") === "config", `${name}: ${describeError(error)} is not of kind config`);
        ok(isMqbError(error) && error.code, `${name}: ${describeError(error)} has no code`);
        const text = `${describeError(error)} ${error.hint ?? ""}`;
        for (const secret of secretsOf(lab.subject.definition.schema, config)) {
          ok(!text.includes(secret), `${name}: the error contains a secret`);
        }
        deepEqual(await opened.left(lab.waitTimeoutMs), [], `${name}: something is left open`);
      }
    },
  },
];

async function namesUnknownKey(lab: ConnectorLab, side: Side): Promise<void> {
  const config = lab.target[side];
  // Strings and lists have no keys.
  if (typeof config !== "object" || config === null || Array.isArray(config)) return;
  const error = await refusal(lab, side, { ...config, no_such_option: 1 });
  ok(error !== undefined, "it was opened");
  ok(describeError(error).includes("no_such_option"), `the key is not named: ${describeError(error)}`);
}

/** The error that rejects the configuration, from the schema, `check` or `open`. */
async function refusal(lab: ConnectorLab, side: Side, config: unknown): Promise<unknown> {
  try {
    // Creating the route runs the schema and `check`. Other errors appear on `open`.
    if (side === "input") lab.routes.from(new CollectingPublisher(), { config });
    else lab.routes.into(new ScriptedConsumer(), { config });
    const end = side === "input" ? await lab.consumer({ config }) : await lab.publisher({ config });
    await end.close();
    return undefined;
  } catch (error) {
    return error;
  }
}
