import type { ChildEndpoint, EndpointConfig } from "@mqb/sdk";
import * as z from "zod";
import { outputField } from "../structural/definition.ts";

export const switchSchema = z
  .strictObject({
    metadata_key: z
      .string()
      .min(1, { error: "expected the name of a metadata key" })
      .nullish()
      .meta({ description: "The metadata key whose value selects the case.", examples: ["kind", "http_status_code"] }),
    cases: z
      .record(z.string(), outputField({ description: "Destination for messages with this value." }))
      .nullish()
      .meta({ description: "Destinations by the exact value of `metadata_key`." }),
    when: z
      .array(
        z.strictObject({
          if: z
            .string({ error: "expected an expression" })
            .min(1, { error: "expected an expression" })
            .meta({
              description: "Condition for this destination; the first matching entry wins.",
              examples: ["amount > 100"],
            }),
          to: outputField({ description: "Destination for messages that match `if`." }),
        }),
      )
      .min(1, { error: "expected at least one entry" })
      .nullish()
      .meta({ description: "Conditions and their destinations, in evaluation order." }),
    default: z.unknown().optional().meta({
      description: "Destination for unmatched messages. Without it, they are dropped with a warning.",
      "x-mqb-endpoint": "output",
    }),
  })
  .superRefine(({ metadata_key: key, cases, when }, context) => {
    const reportIssue = (path: string[], message: string) => context.addIssue({ code: "custom", path, message });
    const byValue = key != null || cases != null;
    if (byValue && when != null)
      return reportIssue(
        [],
        "a switch works by value (`metadata_key` and `cases`) or by expressions (`when`), not by both",
      );
    if (!byValue && when == null) return reportIssue([], "a switch needs `metadata_key` with `cases`, or `when`");
    if (!byValue) return;
    if (key == null) reportIssue(["metadata_key"], "`cases` needs `metadata_key`");
    if (Object.keys(cases ?? {}).length === 0) reportIssue(["cases"], "`metadata_key` needs at least one case");
  })
  .meta({ "x-mqb-splits": true });

/** Switch configuration: `metadata_key` with `cases`, or `when`. */
export interface SwitchConfig {
  readonly metadata_key?: string | null;
  readonly cases?: Readonly<Record<string, EndpointConfig<"output"> | null>> | null;
  readonly when?: readonly { readonly if: string; readonly to: EndpointConfig<"output"> | null }[] | null;
  readonly default?: EndpointConfig<"output"> | null;
}

export type SwitchSettings = z.output<typeof switchSchema>;

/** Returns the destinations in configuration order, with the default last. Routers refer to them by index. */
export function destinationsOf({ cases, when, default: other }: SwitchSettings): ChildEndpoint[] {
  const side = "output";
  return [
    ...Object.entries(cases ?? {}).map(
      ([value, endpoint]): ChildEndpoint => ({ path: ["cases", value], side, endpoint }),
    ),
    ...(when ?? []).map(({ to }, index): ChildEndpoint => ({ path: `when[${index}].to`, side, endpoint: to })),
    ...(other === undefined ? [] : [{ path: "default", side, endpoint: other } as const]),
  ];
}
