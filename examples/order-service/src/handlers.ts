import { type Bridge, command, ReplyError } from "@mqb/bridge";
import { prices } from "./endpoints.ts";
import { type Invoice, itemSchema, orderSchema, quoteSchema } from "./model.ts";

const PRICES_IN_CENTS = new Map([
  ["coffee", 1250],
  ["tea", 480],
]);

/** Replies to a price request. In a larger system, another service would do this. */
export const quotePrice = command(itemSchema, ({ sku, quantity }) => {
  const price = PRICES_IN_CENTS.get(sku);
  if (price === undefined) throw new ReplyError("NO_PRICE", `${sku} has no list price`);
  return { total_cents: price * quantity };
});

/** Turns an order event into a row of `invoices`. */
export function createInvoiceHandler(bridge: Bridge) {
  return command(orderSchema, async (order, _message, { signal, log }): Promise<Invoice> => {
    const { id, status, version, sku, quantity } = order;
    try {
      const reply = await bridge.request(prices.target, { sku, quantity }, { signal });
      return { id, status, version, ...quoteSchema.parse(reply.json()) };
    } catch (error) {
      // The route retries other failures, such as a timeout.
      if (!(error instanceof ReplyError && error.code === "NO_PRICE")) throw error;

      log.warn("the invoice needs a manual price", { order: id, sku });
      return { id, status, version, total_cents: null };
    }
  });
}
