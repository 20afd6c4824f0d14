import {
  type CheckContext,
  type Diagnostic,
  defineMiddleware,
  maskTokens,
  type OpenContext,
  outputDigest,
} from "@mqb/sdk";
import { Budget, type BudgetLimits } from "./budget.ts";
import { type DlqSettings, dlqSchema, thresholdOf } from "./config.ts";
import { DlqPublisher, type DlqState } from "./publisher.ts";
import { RecentLetters } from "./recent-letters.ts";

export const dlq = defineMiddleware({
  description: "Sends messages that failed permanently to another endpoint",
  schema: dlqSchema,
  readOnly: true,
  effects: () => ({}),
  preservesPayload: true,
  deadLetters: true,
  async output(inner, settings, context) {
    const { route, path, clock, log } = context;
    const limits = limitsOf(settings);
    let digest: string | undefined;
    return new DlqPublisher({
      inner,
      letters: await context.openPublisher(settings.endpoint, "endpoint"),
      state: stateOf(limits, context),
      limits,
      keepsCredentials: settings.keep_credentials === true,
      redact: context.redact ?? maskTokens,
      route,
      path,
      output: () => (digest ??= outputDigest(route, context.endpoint)),
      clock,
      log,
    });
  },
  children: ({ endpoint }) => [{ path: "endpoint", side: "output", endpoint }],
  check: (_, context) => checkOrder(context),
});

/** The last entry is the outermost, so a `dlq` never sees the failures of a `retry` that is listed after it. */
function checkOrder({ middlewares }: CheckContext): Diagnostic[] {
  if (middlewares.lastIndexOf("retry") < middlewares.lastIndexOf("dlq")) return [];
  return [
    {
      level: "warning",
      path: [],
      code: "MQB_STANDARD_DLQ_BEFORE_RETRY",
      message:
        '"retry" is listed after "dlq", so messages whose retries are exhausted go back to the source and not to the dlq',
      hint: 'list "dlq" last (the last entry is the outermost)',
    },
  ];
}

function limitsOf(settings: DlqSettings): BudgetLimits {
  const { stop_window: window, stop_after: after } = settings;
  const threshold = thresholdOf(settings);
  return {
    after: after ?? Number.POSITIVE_INFINITY,
    ...(window != null && threshold !== undefined ? { window, threshold } : {}),
  };
}

function stateOf(limits: BudgetLimits, { session }: OpenContext): DlqState {
  const existing = session.get("dlq") as DlqState | undefined;
  if (existing) return existing;
  const state: DlqState = { recent: new RecentLetters(), budget: new Budget(limits) };
  session.set("dlq", state);
  return state;
}
