import { command } from "@mqb/bridge";
import * as z from "zod";

const order = z.object({ id: z.string(), quantity: z.int().positive(), cents: z.int() });

/** A payload that does not match the schema is a permanent error. */
export const price = command(order, ({ id, quantity, cents }) => ({ id, total: quantity * cents }));
