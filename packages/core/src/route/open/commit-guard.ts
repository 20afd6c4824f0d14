import type { Consumer, Delivery } from "../../contract/endpoint.ts";

/**
 * Returns a decorator for each layer of one input. A middleware that spreads a delivery and replaces its `commit` also copies
 * `commitPart` and `unsafeDetach`, whose acks would bypass that commit. The decorator removes such copies.
 */
export function commitGuard(): (layer: Consumer) => Consumer {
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
  return (layer) => ({
    receive: (max, signal) => layer.receive(max, signal).then(check),
    close: () => layer.close(),
    ...(layer.status && { status: () => layer.status!() }),
  });
}
