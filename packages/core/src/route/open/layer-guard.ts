import type { Consumer, Delivery } from "../../contract/endpoint.ts";
import { markOrigin, originOf } from "../../errors/step.ts";

/**
 * Returns a decorator for each layer of one input. A middleware that spreads a delivery and replaces its `commit` also copies
 * `commitPart` and `unsafeDetach`, whose acks would bypass that commit. The decorator removes such copies.
 *
 * It also marks a failed read with the `path` of the innermost layer that it came from, or the status would blame the source.
 */
export function layerGuard(): (layer: Consumer, path: string) => Consumer {
  const commits = new WeakMap<object, Delivery["commit"]>();
  const check = (delivery: Delivery): Delivery => {
    let checked = delivery;
    for (const name of ["commitPart", "unsafeDetach"] as const) {
      const shortcut = Object.hasOwn(delivery, name) && delivery[name];
      if (!shortcut) continue;
      if (!commits.has(shortcut)) commits.set(shortcut, delivery.commit);
      else if (commits.get(shortcut) !== delivery.commit) checked = { ...checked, [name]: undefined };
    }
    return checked;
  };
  const rethrow = (error: unknown, path: string): never => {
    if (originOf(error) === undefined) markOrigin(error, path);
    throw error;
  };
  return (layer, path) => ({
    receive: (max, signal) => layer.receive(max, signal).then(check, (error) => rethrow(error, path)),
    close: () => layer.close(),
    ...(layer.status && { status: () => layer.status!() }),
  });
}
