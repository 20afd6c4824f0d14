import type * as z from "zod";
import type { schema } from "./config.ts";

declare module "@mqb/core/plugin" {
  interface EndpointConfigs {
    readonly acme: z.input<typeof schema>;
  }
}
