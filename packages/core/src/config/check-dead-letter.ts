import type { Problems } from "./problems.ts";
import type { ResolvedEndpoint } from "./resolve.ts";
import { withDescendants } from "./stored-positions.ts";

const CODE = "MQB_CONFIG_DEAD_LETTER";
const USE_STORAGE = "use a file, a table or a durable queue; to discard failed messages, set on_error: drop instead";

/** Whether a route's `dead_letter` gets JSON records, because it would not store the failure as metadata. */
export function writesLetterRecords(deadLetter: ResolvedEndpoint): boolean {
  return receivers(deadLetter).some(({ output }) => output?.payloadOnly);
}

/** Reports a `dead_letter` that the route cannot have, or that would not keep its letters. */
export function checkDeadLetter(input: ResolvedEndpoint, deadLetter: ResolvedEndpoint, problems: Problems): void {
  if (withDescendants(input).some((endpoint) => endpoint.input?.mirrors)) {
    const message =
      "a mirror cannot have a dead_letter: without one of its changes, the target would differ from the source";
    problems.at("dead_letter").error(CODE, message, "remove dead_letter; the mirror then stops at a failed change");
  }

  for (const endpoint of receivers(deadLetter)) {
    const { scheme, path, output, definition, middlewares } = endpoint;
    for (const { name, effects, path: at } of middlewares) {
      if (effects?.selectsBy) problems.at(...at).error(CODE, `"${name}" would discard dead letters`, "remove it");
    }
    if (definition.structural && branches(endpoint).length > 0) continue;

    const key = output?.idempotent ? output.idempotent.key : [];
    const setting = output?.load?.setting ?? output?.requiresPositions;
    if (output?.readOnly || (definition.structural && output?.replies)) {
      problems.at(...path).error(CODE, `"${scheme}" does not store dead letters`, USE_STORAGE);
    } else if (setting !== undefined) {
      problems.at(...path).error(CODE, `${setting} cannot store single dead letters`, "remove that setting");
    } else if (key.some((part) => part.startsWith("payload"))) {
      problems.at(...path).error(CODE, `"${scheme}" would keep only one dead letter per key`, "remove its key");
    } else if (!output?.confirms) {
      const message = `"${scheme}" does not confirm its writes, so a dead letter can be lost`;
      problems.add({ level: "warning", code: CODE, path, message, hint: USE_STORAGE });
    }
  }
}

/** An output, and the nested ones to which it passes its messages. */
function receivers(endpoint: ResolvedEndpoint): ResolvedEndpoint[] {
  return [endpoint, ...(endpoint.definition.structural ? branches(endpoint).flatMap(receivers) : [])];
}

function branches({ children, middlewares }: ResolvedEndpoint): ResolvedEndpoint[] {
  const ofMiddlewares = new Set(middlewares.flatMap((middleware) => middleware.children));
  return children.filter((child) => child.side === "output" && !ofMiddlewares.has(child));
}
