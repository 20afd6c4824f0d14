import * as z from "zod";

export const itemSchema = z.object({ sku: z.string().regex(/^[\w-]{1,64}$/), quantity: z.int().min(1).max(10_000) });

/** The client chooses the id, so it can safely repeat a request that got no response. */
export const newOrderSchema = itemSchema.extend({ id: z.string().regex(/^[\w-]{1,64}$/) });
export type NewOrder = z.infer<typeof newOrderSchema>;

/** A row of `orders`, and the payload of each event. */
export const orderSchema = newOrderSchema.extend({ status: z.enum(["placed", "paid", "shipped"]), version: z.int() });
export type Order = z.infer<typeof orderSchema>;

export const quoteSchema = z.object({ total_cents: z.int() });

export interface Invoice extends Pick<Order, "id" | "status" | "version"> {
  /** Null if the product has no list price. */
  total_cents: number | null;
}
