import type { Consumer, Delivery } from "../contract/endpoint.ts";

/**
 * Returns a decorator for each layer of one input. A middleware that spreads a delivery and replaces its `commit` also copies
 * `unsafeDetach`, whose ack would bypass that commit. The decorator removes such a copy.
 */
export function detachGuard(): (layer: Consumer) => Consumer {
  const commits = new WeakMap<object, Delivery["commit"]>();
  const check = (delivery: Delivery): Delivery => {
    const { unsafeDetach, commit } = delivery;
    if (!unsafeDetach) return delivery;
    if ((commits.get(unsafeDetach) ?? commit) !== commit) return { ...delivery, unsafeDetach: undefined };
    commits.set(unsafeDetach, commit);
    return delivery;
  };
  return (layer) => ({
    receive: (max, signal) => layer.receive(max, signal).then(check),
    close: () => layer.close(),
    ...(layer.status && { status: () => layer.status!() }),
  });
}
