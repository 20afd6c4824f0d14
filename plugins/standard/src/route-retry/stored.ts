import { type InputCapabilities, type MessagePart, templateParts } from "@mqb/sdk";
import {
  type Problems,
  type ResolvedMiddleware,
  type RetryPlan,
  type RetryPlanner,
  type RetryRoute,
  type RetryStoreSettings,
  orderKeyReader,
} from "@mqb/sdk/unstable";
import { keyTemplate } from "../keys.ts";

const STORES =
  "store: sqlite:/var/lib/mqb/retry.db on a persistent disk, or store: postgres://HOST/DATABASE, which replicas can share";

/** The key by which messages wait behind each other. */
interface Key extends Omit<RetryStoreSettings, "store"> {
  /** The parts of a message from which it is computed. */
  readonly reads: readonly MessagePart[];
}

/** Adds the middleware of `@mqb/retry` to the input of a route whose long delays are stored. */
export function withStore(
  route: RetryRoute,
  retry: RetryPlan,
  store: string | undefined,
  problems: Problems,
): ReturnType<RetryPlanner["plan"]> {
  const { input, registry } = route;
  if (input.input.changes) {
    const message = "a stored change event would be applied after later ones, which breaks their transactions";
    return problems.error("MQB_CONFIG_VALUE", message, "set store: none, so that the route waits in order");
  }
  if (store === undefined) {
    const message =
      '"retry" has no store, but a message that waits over 10s is acknowledged, so it must outlast the process';
    return problems.error(
      "MQB_CONFIG_MISSING",
      message,
      `write retry: { after: [${retry.after.join(", ")}], store: … } with ${STORES}; with store: none, it waits unacknowledged in memory`,
    );
  }

  const service = registry.service("retry-store");
  if (!service)
    return problems.at("store").error("MQB_CONFIG_VALUE", "no plugin stores waiting messages", "install @mqb/retry");
  if (!service.accepts(store, registry.service)) {
    const hint =
      "write sqlite:PATH for a file, the URL of a PostgreSQL or MySQL database whose plugin is installed, or none";
    return problems
      .at("store")
      .error("MQB_CONFIG_VALUE", '"store" is not the URL of a SQL database on a disk or server', hint);
  }

  // The middlewares of an input are listed from the last step to the first.
  const index = countLaterSteps(input.middlewares);
  const later = input.middlewares.slice(0, index);
  const { reads, ...key } = keyOf(route, retry);
  const writer = retry.key === undefined ? later.find((step) => writesAny(step, reads)) : undefined;
  if (writer) {
    const message = `the step "${writer.name}" can change the key of a message, which is stored before it reaches that step`;
    return problems.error(
      "MQB_CONFIG_MISSING",
      message,
      "set retry.key to a field that the message has before its first lookup",
    );
  }

  const below = (later.at(-1)?.below ?? input.input) as InputCapabilities;
  const stored: ResolvedMiddleware = {
    name: "retry",
    definition: service.middleware,
    config: { store, ...key } satisfies RetryStoreSettings,
    path: problems.path,
    children: [],
    below,
    effects: { losesPositions: true },
  };
  const above = later.map((step) => ({ ...step, below: behindStore(step.below as InputCapabilities) }));
  const middlewares = [...above, stored, ...input.middlewares.slice(index)];
  return {
    retry: { ...retry, keyOf: key.keyOf, store },
    input: { ...input, middlewares, input: behindStore(input.input) },
  };
}

/**
 * Counts the steps that a stored message passes again: those from the first lookup on, because a lookup can fail, unless a
 * step with state follows it, which must not see a message twice.
 */
function countLaterSteps(middlewares: readonly ResolvedMiddleware[]): number {
  const isLookup = ({ definition }: ResolvedMiddleware): boolean => definition.commands?.lookup !== undefined;
  const stateful = middlewares.findIndex((step) => !isLookup(step) && mayHaveState(step));
  return middlewares.slice(0, stateful < 0 ? undefined : stateful).findLastIndex(isLookup) + 1;
}

function mayHaveState({ definition, config, effects }: ResolvedMiddleware): boolean {
  if (!effects || definition.commands?.state?.(config)) return true;

  const { hazard, removesDuplicates, losesPositions, storesPositions, keepsBatches } = effects;
  return [hazard, removesDuplicates, losesPositions, storesPositions, keepsBatches].some(Boolean);
}

function keyOf({ handler, input }: RetryRoute, retry: RetryPlan): Key {
  const { key, keyOf } = retry.key === undefined && handler ? handler : retry;
  if (typeof key === "function") return { keyOf, keyName: "a function", reads: ["payload", "metadata", "id"] };
  if (key !== undefined)
    return { keyOf, keyName: keyTemplate(key), reads: keyOf ? templateParts(keyTemplate(key)) : [] };

  const { orderKeys } = input.input;
  if (!orderKeys) return { keyOf: undefined, keyName: "none", reads: [] };
  const reads = orderKeys.map((name): MessagePart => `metadata:${name}`);
  return { keyOf: orderKeyReader(orderKeys), keyName: "that of the source", reads };
}

function writesAny({ effects }: ResolvedMiddleware, parts: readonly MessagePart[]): boolean {
  const contains = (whole: string, part: string): boolean => part === whole || part.startsWith(`${whole}:`);
  return Object.keys(effects?.writes ?? {}).some((written) =>
    parts.some((part) => contains(written, part) || contains(part, written)),
  );
}

/** The store needs its commits in order, whatever the source needs, and replaces the positions with its tickets. */
function behindStore(source: InputCapabilities): InputCapabilities {
  const order = source.order ?? (source.orderedCommit || source.listener ? "kept" : "single-reader");
  return { ...source, order, orderedCommit: true, tracksPositions: false };
}
