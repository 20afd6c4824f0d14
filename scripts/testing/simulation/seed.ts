import { describeError } from "@mqb/sdk";
import { type Random, randomFrom } from "@mqb/testkit";
import { vi } from "vitest";
import { World } from "./world.ts";

/** The one seed to run, with its whole trace. */
export const ONLY_SEED: number | undefined = Number(process.env["MQB_TEST_SEED"]) || undefined;
const TRACE_LINES = 60;

/**
 * Runs the scenario of one seed, and returns the states that it has reached.
 * @throws An error with the seed, the violation and the end of the trace.
 */
export async function runSeed<Scenario>(
  seed: number,
  choose: (random: Random) => Scenario,
  run: (world: World, scenario: Scenario) => Promise<void>,
): Promise<ReadonlySet<string>> {
  const world = new World(randomFrom(seed));
  const scenario = choose(world.random);
  // A route draws the jitter of its backoff, and yields after a slice of real time.
  using _random = vi.spyOn(Math, "random").mockImplementation(world.random);
  using _now = vi.spyOn(performance, "now").mockReturnValue(0);

  try {
    await run(world, scenario);
    return world.reached;
  } catch (error) {
    const trace = ONLY_SEED ? world.trace : world.trace.slice(-TRACE_LINES);
    throw new Error([`MQB_TEST_SEED=${seed}: ${describeError(error)}`, JSON.stringify(scenario), ...trace].join("\n"));
  }
}
