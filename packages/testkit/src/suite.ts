import type { Runner } from "./runner.ts";

/** One behaviour that a suite asks for. `S` is what is tested and what it declares, `L` the set-up of one test. */
export interface Scenario<S, L> {
  readonly name: string;
  /** Why this subject need not have the behaviour, by what it declares; undefined = the scenario runs. */
  readonly leftOut?: (subject: S) => string | undefined;
  readonly run: (lab: L) => Promise<void>;
}

export interface Suite<S, L extends AsyncDisposable> {
  readonly title: string;
  readonly subject: S;
  readonly scenarios: readonly Scenario<S, L>[];
  readonly timeoutMs: number;
  /** Called once per scenario; disposed of after it, also when it failed. */
  readonly lab: () => Promise<L>;
}

/** Registers the applicable scenarios. The others are not tests, so a runner cannot count them as passed. */
export function registerSuite<S, L extends AsyncDisposable>(runner: Runner, suite: Suite<S, L>): void {
  const scenarios = suite.scenarios.filter((scenario) => applies(scenario, suite.subject));
  runner.describe(suite.title, () => {
    for (const scenario of scenarios) {
      runner.it(scenario.name, { timeout: suite.timeoutMs }, () => runOne(scenario, suite));
    }
  });
}

export function applies<S, L>(scenario: Scenario<S, L>, subject: S): boolean {
  return scenario.leftOut?.(subject) === undefined;
}

async function runOne<S, L extends AsyncDisposable>(scenario: Scenario<S, L>, suite: Suite<S, L>): Promise<void> {
  const lab = await suite.lab();
  try {
    await scenario.run(lab);
  } catch (error) {
    // What the scenario found says more than what fails in its wake.
    await Promise.allSettled([lab[Symbol.asyncDispose]()]);
    throw error;
  }
  await lab[Symbol.asyncDispose]();
}
