import { integer } from "@mqb/sdk";
import { type ConfigSchema, withShorthand } from "@mqb/sdk/unstable";
import * as z from "zod";
import { NEEDS_JSON } from "../config.ts";

const FORMATS = ["combined", "syslog", "logfmt", "json"] as const;

const parseObject = z
  .strictObject({
    format: z.enum(FORMATS).optional().meta({
      description: "The format of a line. `combined` is the access log of nginx and Apache. Set this or `pattern`.",
    }),
    pattern: z
      .string()
      .min(1)
      .optional()
      .meta({
        description: "A regular expression in RE2 syntax. Each named group becomes a string field.",
        examples: [String.raw`^(?<level>\w+): (?<text>.*)`],
      }),
    field: z
      .string()
      .min(1)
      .optional()
      .meta({
        description:
          "The top-level field that holds the line. The parsed fields replace it, and the others are kept. By default, the payload is the line.",
        examples: ["message"],
      }),
    prefix: z
      .string()
      .min(1)
      .optional()
      .meta({ description: "Added to the name of each parsed field.", examples: ["http_"] }),
    timezone: z
      .string()
      .min(1)
      .optional()
      .meta({
        description: "For `syslog`: the time zone of times without an offset. By default, that of the machine.",
        examples: ["Europe/Berlin", "UTC"],
      }),
    year: integer(1970, 9999).optional().meta({
      description:
        "For `syslog`: the year of times without one. By default, the latest year that puts the time at most a week in the future.",
    }),
  })
  .meta({
    "x-mqb-order": NEEDS_JSON.map((rule) => ({ ...rule, consequence: rule.consequence.replace("JSON", "text") })),
  });

export type ParseSettings = z.output<typeof parseObject>;
/** The `parse` options as a user writes them. */
export type ParseConfig = z.input<typeof parseObject> | (typeof FORMATS)[number];

export const parseSchema: ConfigSchema<ParseSettings> = withShorthand(parseObject, "format", "the format alone");
