// Puts the `retry` of a route into words. Core's `decide` carries it out.

import { redactUri } from "@mqb/config";
import type { Registry, RoutePlan } from "@mqb/core";
import { MAX_MEMORY_DELAY_MS } from "@mqb/sdk/unstable";
import { afterAttempts } from "./explain-failures.ts";

type RetryPlan = NonNullable<RoutePlan["retry"]>;

/** A longer list is abbreviated. */
const MAX_LISTED = 12;
const TABLE_PARAMETER = /[?&]table=([^&]*)$/;

/** Says when each attempt happens, where a message waits, which ones wait behind it, and what follows the last attempt. */
export function explainRetry(plan: RoutePlan, registry: Registry): string[] | undefined {
  const { retry } = plan;
  if (!retry) return undefined;

  const { maxAttempts } = plan.delivery;
  const outcome = afterAttempts(plan);
  const attempts = outcome === undefined ? Number.POSITIVE_INFINITY : maxAttempts;
  const delaysMs = retry.delaysMs.slice(0, attempts - 1);

  return [
    describeDelays(retry.after.slice(0, attempts - 1), attempts),
    ...describePlaces(plan, delaysMs, registry),
    describeKey(plan, retry),
    outcome === undefined
      ? "There is no last attempt: a message is retried until it succeeds."
      : `If attempt ${attempts} fails, ${outcome}.`,
  ];
}

function describeDelays(after: readonly string[], attempts: number): string {
  if (after.length === 0) return "A message gets one attempt, so no delay applies.";

  const last = after.length + 1;
  const parts = after.map((delay, index) => `attempt ${index + 2} after ${delay}`);
  if (attempts > last) {
    const range = attempts === Number.POSITIVE_INFINITY ? `${last} and later` : `${last} to ${attempts}`;
    parts[parts.length - 1] = `attempts ${range} after ${after.at(-1)} each`;
  }
  if (parts.length > MAX_LISTED) parts.splice(MAX_LISTED - 1, parts.length - MAX_LISTED, "…");
  return `Each delay counts from the previous transient failure: ${parts.join(", ")}.`;
}

function describePlaces(plan: RoutePlan, delaysMs: readonly number[], { service }: Registry): string[] {
  const { middlewares } = plan.input;
  const index = middlewares.findIndex(({ path }) => path[0] === "retry");
  const step = middlewares[index];
  const url = step?.definition.commands?.storeUrl?.(step.config, { route: plan.name, service });
  const inMemory = "waits in memory, unacknowledged";
  if (url === undefined) return [`A message ${inMemory}.`];

  const isLong = (ms: number): boolean => ms > MAX_MEMORY_DELAY_MS;
  const places = delaysMs.every(isLong) ? [] : [`For a delay up to 10s, a message ${inMemory}.`];
  places.push(`For a delay over 10s, a message is acknowledged, and waits in ${describeTable(url)}.`);

  // The middlewares of an input are listed from the last step to the first.
  if (middlewares.slice(index + 1).some(({ definition }) => definition.commands?.lookup))
    places.push(`If a lookup before a step with state fails, the message ${inMemory}, for any delay.`);
  return places;
}

function describeTable(url: string): string {
  const table = TABLE_PARAMETER.exec(url)?.[1];
  const database = redactUri(url.replace(TABLE_PARAMETER, ""));
  return table === undefined ? database : `the table ${table} of ${database}`;
}

function describeKey({ order, handler, input }: RoutePlan, retry: RetryPlan): string {
  if (order.scope === "all") return "All later messages wait behind it.";
  if (order.scope === "none") return "There is no key, so no message waits behind it.";

  const key = retry.key ?? handler?.key;
  let name = `that of ${input.label}`;
  if (key !== undefined) name = typeof key === "function" ? "the result of a function" : key;
  return `The key is ${name}. Later messages with the same key wait behind it, and all others pass.`;
}
