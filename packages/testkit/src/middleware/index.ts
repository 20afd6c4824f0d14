import { type Runner, registerSuite } from "../suite.ts";
import { inputLab, outputLab } from "./lab.ts";
import { inRoute, type RouteScenario } from "./scenarios/in-route.ts";
import { inputBatches } from "./scenarios/input-batches.ts";
import { inputDispositions } from "./scenarios/input-dispositions.ts";
import { inputErrors } from "./scenarios/input-errors.ts";
import { accountingBalances, inputEmptied } from "./scenarios/input-filtering.ts";
import { inputClose, inputSignals } from "./scenarios/input-lifecycle.ts";
import { outputBatches } from "./scenarios/output-batches.ts";
import { outputConcurrency } from "./scenarios/output-concurrency.ts";
import { outputErrors } from "./scenarios/output-errors.ts";
import { outputClose, outputSignals } from "./scenarios/output-lifecycle.ts";
import { outputOutcomes } from "./scenarios/output-outcomes.ts";
import { inputPositions, outputPositions } from "./scenarios/positions.ts";
import { inputWork, outputWork } from "./scenarios/work-per-batch.ts";
import { wrongSide } from "./scenarios/wrong-side.ts";
import type { InputScenario, MiddlewareSubject, MiddlewareUnderTest, OutputScenario } from "./types.ts";

export const inputScenarios: readonly InputScenario[] = [
  ...inputBatches,
  ...inputDispositions,
  ...inputEmptied,
  ...inputErrors,
  ...inputSignals,
  ...inputClose,
  ...inputWork,
  inputPositions,
  accountingBalances,
];

export const outputScenarios: readonly OutputScenario[] = [
  ...outputBatches,
  ...outputOutcomes,
  ...outputErrors,
  ...outputSignals,
  ...outputConcurrency,
  ...outputClose,
  ...outputWork,
  outputPositions,
];

export const routeScenarios: readonly RouteScenario[] = inRoute;

/** Registers the middleware conformance suite for each supported side, and checks that routes reject the other side. */
export function testMiddleware(runner: Runner, tested: MiddlewareUnderTest): void {
  const definition = tested.plugin.middlewares?.[tested.middleware];
  if (!definition) throw new TypeError(`${tested.plugin.name} has no middleware "${tested.middleware}"`);
  const subject: MiddlewareSubject = { definition, tested };
  const common = { subject, timeoutMs: tested.timeoutMs ?? 300_000 };
  if (definition.input) {
    const title = `middleware ${tested.middleware} on an input`;
    registerSuite(runner, { ...common, title, scenarios: inputScenarios, lab: () => inputLab(subject) });
  }
  if (definition.output) {
    const title = `middleware ${tested.middleware} on an output`;
    registerSuite(runner, { ...common, title, scenarios: outputScenarios, lab: () => outputLab(subject) });
  }
  registerSuite(runner, {
    ...common,
    title: `middleware ${tested.middleware} in a route`,
    scenarios: [...wrongSide, ...routeScenarios],
    lab: async () => ({ subject, [Symbol.asyncDispose]: async () => {} }),
  });
}
