import * as z from "zod";

/** The option `lenient` of a component that has expressions. Pass its value to the `ExpressionCompiler`. */
export const lenientField = z.boolean().optional().meta({
  description:
    'Expressions compare text as the number or time that it spells, and read `headers.NAME` and a quoted `"Column Name"`. Default: true in a copy or a short route, otherwise false.',
});
