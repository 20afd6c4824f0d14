/** The commands of `mqb dlq` for the routes of an application. */

import { createRedactor, secretsOfPlans } from "@mqb/config/uri";
import { type Bridge, createBridge } from "@mqb/core";
import { silentLogger } from "@mqb/core/plugin";
import type * as z from "zod";
import type { CallOptions, DeadLetters } from "./operations/dlq/public-types.ts";
import { parseInput, redact } from "./operation.ts";
import { dlqDiscard, dlqList, dlqPeek, dlqReplay, type LetterOperation } from "./operations/dlq/dlq.ts";
import { queuesOf } from "./operations/dlq/queue.ts";
import type { LetterScope } from "./operations/dlq/scope.ts";

export type {
  CallOptions,
  DeadLetter,
  DeadLetterPage,
  DeadLetters,
  DiscardOptions,
  DiscardResult,
  ListOptions,
  ReplayOptions,
  ReplayResult,
  Selection,
} from "./operations/dlq/public-types.ts";

/**
 * Returns the dead letters of a route of `bridge`. A replay uses the route's own steps, handler and target. The route need not
 * be started, so a script can create it with the same function as the service.
 * @example
 * const letters = deadLetters(bridge, "ship");
 * const { total, reasons } = await letters.list();
 * const { replayed, failed } = await letters.replay();
 */
export function deadLetters(bridge: Bridge, route: string): DeadLetters {
  async function execute<Input extends z.ZodObject, Output extends z.ZodType>(
    operation: LetterOperation<Input, Output>,
    { signal = new AbortController().signal, ...input }: CallOptions,
  ): Promise<z.output<Output>> {
    const parsed = parseInput(operation, { ...input, route }) as z.output<Input>;
    const scope = applicationScope(bridge, route, operation.mutates, signal);
    const result = operation.output.parse(await operation.runIn(parsed, scope));
    return redact(operation.output, result, scope.redactor) as z.output<Output>;
  }

  return {
    list: ({ peek, ...options } = {}) => execute(peek ? dlqPeek : dlqList, options),
    replay: (options = {}) => execute(dlqReplay, options),
    discard: (options) => execute(dlqDiscard, options),
  };
}

function applicationScope(bridge: Bridge, name: string, mutates: boolean, signal: AbortSignal): LetterScope {
  const route = bridge.get(name);
  const { plan } = route;
  const { registry, baseDir = process.cwd() } = bridge.options;
  const bridgeOptions = { ...bridge.options, readOnly: !mutates || bridge.options.readOnly === true };

  const redactor = createRedactor(bridge.options.redact);
  redactor.addLater(() => secretsOfPlans([plan]));

  return {
    redactor,
    signal,
    async withQueues(_name, use) {
      const reader = createBridge({ ...bridgeOptions, readOnly: true, log: silentLogger });
      const access = { reader, writer: mutates ? bridge : undefined, baseDir, signal };
      const queues = await queuesOf(plan, access, { cwd: baseDir, bridgeOptions });

      // A route that was never started has no open target to share, so the replay opens its own.
      const started = route.state === "idle" ? undefined : route;
      return await use(queues, { plan, expansion: undefined, registry, bridge, route: started });
    },
  };
}
