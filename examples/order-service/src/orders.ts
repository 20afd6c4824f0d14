import { context, propagation } from "@opentelemetry/api";
import type { Database } from "./database.ts";
import type { NewOrder, Order } from "./model.ts";

const PREVIOUS_STATUS = { paid: "placed", shipped: "paid" } as const;

/** Rolls the transaction back. Fastify responds with its status, code and message. */
class Conflict extends Error {
  readonly statusCode = 409;
  readonly code: string;

  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}

export function placeOrder(db: Database, { id, sku, quantity }: NewOrder): Promise<Order> {
  return db.transaction().execute(async (transaction) => {
    const order = await transaction
      .insertInto("orders")
      .values({ id, sku, quantity, status: "placed", version: 1 })
      .onConflict((conflict) => conflict.doNothing())
      .returningAll()
      .executeTakeFirstOrThrow(() => new Conflict("ORDER_EXISTS", `order ${id} already exists`));
    await addEvent(transaction, order);

    // All orders of a product lock this row, so it comes last. If it fails, the event is rolled back with the order.
    await transaction
      .updateTable("stock")
      .set((column) => ({ available: column("available", "-", quantity) }))
      .where("sku", "=", sku)
      .where("available", ">=", quantity)
      .returning("sku")
      .executeTakeFirstOrThrow(() => new Conflict("OUT_OF_STOCK", `not enough ${sku} in stock`));
    return order;
  });
}

export function advanceOrder(db: Database, id: string, status: keyof typeof PREVIOUS_STATUS): Promise<Order> {
  const previous = PREVIOUS_STATUS[status];
  return db.transaction().execute(async (transaction) => {
    const order = await transaction
      .updateTable("orders")
      .set((column) => ({ status, version: column("version", "+", 1) }))
      .where("id", "=", id)
      .where("status", "=", previous)
      .returningAll()
      .executeTakeFirstOrThrow(() => new Conflict("WRONG_STATUS", `there is no ${previous} order ${id}`));
    await addEvent(transaction, order);
    return order;
  });
}

/** Call this after writing the order: the lock on its row then keeps the events of one order in sequence. */
async function addEvent(transaction: Database, order: Order): Promise<void> {
  const trace: { traceparent?: string } = {};
  propagation.inject(context.active(), trace);

  await transaction
    .insertInto("outbox")
    .values({ order_id: order.id, traceparent: trace.traceparent ?? null, payload: JSON.stringify(order) })
    .execute();
}
