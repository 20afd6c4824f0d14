import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";

export interface Query {
  readonly source: string;
  readonly context: unknown;
  readonly unary?: boolean;
}

/** `crash`: the engine ended the process. */
export type EngineResult = { readonly value: unknown } | { readonly error: string } | { readonly crash: true };

/** Queries the ZEN engine, restarting it after a crash. */
export async function queryEngine(queries: readonly Query[]): Promise<EngineResult[]> {
  const responses: EngineResult[] = [];
  while (responses.length < queries.length) {
    const before = responses.length;
    responses.push(...(await run(queries.slice(before))));
    if (responses.length < queries.length) responses.push({ crash: true });
  }
  return responses;
}

async function run(queries: readonly Query[]): Promise<EngineResult[]> {
  const engine = spawn(process.execPath, [fileURLToPath(new URL("engine.mjs", import.meta.url))], {
    stdio: ["pipe", "pipe", "ignore"],
  });
  engine.stdin.on("error", () => {});
  engine.stdin.end(queries.map((question) => `${JSON.stringify(question)}\n`).join(""));
  const responses: EngineResult[] = [];
  for await (const line of createInterface({ input: engine.stdout })) responses.push(JSON.parse(line) as EngineResult);
  return responses;
}

/** Deep equality that tolerates a difference in the last digit of a double. */
export function isSame(a: unknown, b: unknown): boolean {
  if (typeof a === "number" && typeof b === "number") return a === b || Math.abs(a - b) <= Math.abs(a) * 1e-15;
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return a === b;
  const keys = Object.keys(a);
  return (
    Array.isArray(a) === Array.isArray(b) &&
    keys.length === Object.keys(b).length &&
    keys.every((key) => Object.hasOwn(b, key) && isSame(a[key as never], b[key as never]))
  );
}
