import { field } from "@mqb/sdk";
import * as z from "zod";
import { withShorthand } from "../shorthand.ts";

const filterObject = z
  .strictObject({
    expression: z
      .string()
      .min(1, { error: "expected an expression" })
      .meta({
        description: "True for the messages to keep. Reads payload fields by name and metadata as `meta.<key>`.",
        examples: ["amount > 100", 'order.status == "open" and meta.kind == "a"'],
      }),
    on_error: field(z.enum(["fail", "drop"]), "fail", {
      description:
        "Action when the expression cannot be evaluated: `fail` leaves the message at the source and stops the route, `drop` logs and drops it. An empty payload does not match.",
    }),
  })
  .meta({
    "x-mqb-order": [
      {
        side: "output",
        others: ["encryption", "compression", "pack"],
        handles: "before",
        consequence: "an expression that reads payload fields sees the encoded payload",
        level: "note",
      },
      {
        side: "input",
        others: ["encryption", "compression", "unpack"],
        handles: "after",
        consequence: "an expression that reads payload fields sees the payload before it is decoded",
        level: "note",
      },
    ],
  });

export const filterSchema = withShorthand(filterObject, "expression", "the expression alone");

/** Filter configuration: an expression, or an object with options. */
export type FilterConfig = string | z.input<typeof filterObject>;
export type FilterSettings = z.output<typeof filterObject>;
