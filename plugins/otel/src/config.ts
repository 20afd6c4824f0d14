import { field } from "@mqb/sdk";
import * as z from "zod";

export const otelSchema = z.strictObject({
  spans: field(z.enum(["message", "batch"]), "message", {
    description:
      "Create one span per message, or one per batch with links to the traces of its messages. `batch` is much cheaper for large batches.",
  }),
});

/** The configuration of the `otel` middleware. */
export type OtelConfig = z.input<typeof otelSchema>;
export type SpanMode = z.output<typeof otelSchema>["spans"];

declare module "@mqb/sdk" {
  interface MiddlewareConfigs {
    readonly otel: OtelConfig;
  }
}
