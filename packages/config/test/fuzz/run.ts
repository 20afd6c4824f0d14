import { performance } from "node:perf_hooks";
import type { Registry } from "@mqb/core";
import { pick, type Random, randomFrom } from "@mqb/testkit";
import { checkConfiguration, listValues, loadConfiguration, renderProblem } from "../../src/index.ts";
import { mutate, randomEnvironment } from "./mutate.ts";

export interface FuzzResult {
  readonly count: number;
  /** The number of documents with an error. */
  readonly rejected: number;
  /** Of documents of at most 10 KB, in milliseconds. */
  readonly p50: number;
  readonly p99: number;
  readonly slowest: number;
  readonly failures: readonly { readonly seed: number; readonly reason: string; readonly text: string }[];
}

export interface FuzzOptions {
  readonly registry: Registry;
  readonly documents: readonly string[];
  readonly count: number;
  readonly seed: number;
}

const DEFAULTS = { concurrency: 1, batch_size: 512 };
const STACK = /\n\s+at .*[:(]\d+:\d+|node_modules/;
const SMALL = 10 * 1024;

/** Loads, checks, renders and lists mutated documents. Each has its own seed for reproduction. */
export function fuzzDocuments({ registry, documents, count, seed }: FuzzOptions): FuzzResult {
  const times: number[] = [];
  const failures: { seed: number; reason: string; text: string }[] = [];
  let rejected = 0;
  for (let index = 0; index < count; index++) {
    const random = randomFrom(seed + index);
    const text = mutate(pick(random, documents), documents, random);
    const start = performance.now();
    let reason: string | undefined;
    try {
      const outcome = checkOne(text, registry, random);
      if (outcome.isRejected) rejected += 1;
      reason = outcome.reason;
    } catch (error) {
      reason = `threw ${error instanceof Error ? error.stack : String(error)}`;
    }
    if (text.length <= SMALL) times.push(performance.now() - start);
    reason ??= polluted();
    if (reason !== undefined) failures.push({ seed: seed + index, reason, text });
  }
  times.sort((a, b) => a - b);
  const at = (share: number): number => times[Math.min(times.length - 1, Math.floor(times.length * share))] ?? 0;
  return { count, rejected, p50: at(0.5), p99: at(0.99), slowest: at(1), failures };
}

function checkOne(text: string, registry: Registry, random: Random): { isRejected: boolean; reason?: string } {
  const format = random() < 0.1 ? "json" : "yaml";
  const configuration = loadConfiguration([{ name: "c", text, format }], randomEnvironment(random));
  const checked = checkConfiguration(configuration, registry, DEFAULTS);
  const shown = checked.problems.map((problem) => renderProblem(problem, { frame: true, color: true })).join("\n");
  listValues(configuration, checked);
  const isRejected = checked.problems.some((problem) => problem.level === "error");
  if (STACK.test(shown)) return { isRejected, reason: `a stack trace: ${shown}` };
  const hasLocation = checked.problems.every(({ at }) => at.offset >= 0 && at.line >= 0 && at.column >= 0);
  return hasLocation ? { isRejected } : { isRejected, reason: "a problem without a location" };
}

function polluted(): string | undefined {
  const own = Object.getOwnPropertyNames(Object.prototype);
  const known = Object.getOwnPropertyNames(Object.getPrototypeOf({}) as object).length;
  const probe = {} as Record<string, unknown>;
  if (probe["polluted"] !== undefined || own.length !== known || own.includes("polluted"))
    return "a prototype was changed";
  return undefined;
}
