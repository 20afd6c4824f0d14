/** The test runner functions that the suites use. Compatible with Vitest and `node:test`. */
export interface Runner {
  readonly describe: (name: string, body: () => void) => unknown;
  readonly it: (name: string, options: { readonly timeout: number }, body: () => Promise<void>) => unknown;
}

/** One required behavior. `S` is the subject under test and `L` the setup of one test. */
export interface Scenario<S, L> {
  readonly name: string;
  /** Returns the reason why the scenario does not apply to the subject, or undefined to run it. */
  readonly skipReason?: (subject: S) => string | undefined;
  readonly run: (lab: L) => Promise<void>;
}

export interface Suite<S, L extends AsyncDisposable> {
  readonly title: string;
  readonly subject: S;
  readonly scenarios: readonly Scenario<S, L>[];
  readonly timeoutMs: number;
  /** Creates the setup for one scenario. It is disposed of even if the scenario fails. */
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
  return scenario.skipReason?.(subject) === undefined;
}

async function runOne<S, L extends AsyncDisposable>(scenario: Scenario<S, L>, suite: Suite<S, L>): Promise<void> {
  const lab = await suite.lab();
  try {
    await scenario.run(lab);
  } catch (error) {
    // Report the scenario's error rather than a follow-up error from cleanup.
    await Promise.allSettled([lab[Symbol.asyncDispose]()]);
    throw error;
  }
  await lab[Symbol.asyncDispose]();
}
