import { milliseconds } from "@mqb/sdk";
import * as z from "zod";

export const pigeonholeSchema = z.strictObject({
  path: z
    .string()
    .min(1)
    .meta({ description: "An existing directory, relative to the working directory.", examples: ["inbox"] }),
  poll_ms: milliseconds(1).optional().meta({
    description: "Delay in milliseconds before an empty directory is polled again. Default: 100, growing to 1,000.",
    "x-mqb-side": "input",
  }),
});

export type PigeonholeConfig = z.output<typeof pigeonholeSchema>;

// Makes `defineConfig` aware of the endpoint's options. Every plugin must name this module, or TypeScript
// does not merge their declarations.
declare module "@mqb/core/plugin" {
  interface EndpointConfigs {
    readonly pigeonhole: z.input<typeof pigeonholeSchema>;
  }
}
