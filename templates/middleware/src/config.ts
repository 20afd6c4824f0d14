import { field } from "@mqb/sdk";
import * as z from "zod";

export const postmarkSchema = z.strictObject({
  mark: z
    .string()
    .min(1)
    .meta({ description: "The value to add to each message.", examples: ["berlin"] }),
  key: field(z.string().min(1), "postmark", { description: "The metadata key that stores the mark." }),
  once: field(z.boolean(), false, {
    description: "Drop messages that already have this mark, to break a loop between two systems.",
  }),
});

export type PostmarkConfig = z.output<typeof postmarkSchema>;

// Makes `defineConfig` aware of the middleware's options. Every plugin must name this module, or TypeScript
// does not merge their declarations.
declare module "@mqb/core/plugin" {
  interface MiddlewareConfigs {
    readonly postmark: z.input<typeof postmarkSchema>;
  }
}
