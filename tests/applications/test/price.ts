import { command } from "@mqb/bridge";
import * as z from "zod";

const order = z.object({ id: z.string(), quantity: z.int().positive() });

export const price = command(order, ({ id, quantity }, _message, { log }) => {
  log.info("pricing", { order: id });
  return { id, total: quantity * 250 };
});
