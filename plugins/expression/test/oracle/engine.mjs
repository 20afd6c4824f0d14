// Evaluates one JSON line at a time with the ZEN engine and prints { value } or { error }. It runs in a separate
// process, because some inputs abort it.
import { createInterface } from "node:readline";
import { evaluateExpressionSync, evaluateUnaryExpressionSync } from "@gorules/zen-engine";

for await (const line of createInterface({ input: process.stdin })) {
  const { source, context, unary } = JSON.parse(line);
  let response;
  try {
    const value = unary ? evaluateUnaryExpressionSync(source, context) : evaluateExpressionSync(source, context);
    response = { value: value ?? null };
  } catch (error) {
    response = { error: String(error?.message ?? error).split("\n")[0] };
  }
  process.stdout.write(`${JSON.stringify(response)}\n`);
}
