import {
  batchStage,
  type Clock,
  type Diagnostic,
  Diagnostics,
  defineMiddleware,
  type MessageEffects,
  type MessagePart,
} from "@mqb/sdk";
import { TimeZone } from "@mqb/sdk/tables";
import { payloadPart } from "@mqb/sdk/unstable";
import { describeParsed } from "./describe.ts";
import { combinedFormat } from "./formats/combined.ts";
import { jsonFormat } from "./formats/json.ts";
import { logfmtFormat } from "./formats/logfmt.ts";
import { patternFormat } from "./formats/pattern.ts";
import { syslogFormat } from "./formats/syslog.ts";
import type { LineFormat } from "./line-format.ts";
import { type ParseSettings, parseSchema } from "./options.ts";
import { ParseStage } from "./stage.ts";

export const parse = defineMiddleware<ParseSettings>({
  description: "Turns a log line, or one field, into fields: by a format such as `combined`, or by a pattern",
  commands: {
    role: "unwrap",
    examples: [
      {
        description: "Find the server errors in the access log of nginx or Apache",
        command: "mqb copy 'access.log|parse?format=combined' errors.jsonl --filter 'status >= 500'",
      },
    ],
  },
  schema: parseSchema,
  readOnly: true,
  unsafeBufferReuse: true,
  describesUnknownInput: true,
  describe: (table, settings, { clock }) => describeParsed(table, formatOf(settings, clock), settings),
  effects,
  check,
  ...batchStage((settings: ParseSettings, { clock }) => new ParseStage(formatOf(settings, clock), settings)),
});

function formatOf(settings: ParseSettings, clock: Clock): LineFormat {
  switch (settings.format) {
    case "combined":
      return combinedFormat();
    case "syslog":
      return syslogFormat(settings, clock);
    case "logfmt":
      return logfmtFormat();
    case "json":
      return jsonFormat();
    case undefined:
      return patternFormat(settings.pattern ?? "");
  }
}

function effects({ format, year, prefix = "" }: ParseSettings): MessageEffects {
  const writes: { [Part in MessagePart]?: MessagePart[] } = { payload: ["payload"] };
  // The clock supplies the year of an RFC 3164 time, so a late replay can give another one.
  if (format === "syslog" && year === undefined) writes[payloadPart([`${prefix}time`])] = ["payload", "generated"];

  return {
    writes,
    isPure: true,
    removesMessages: true,
    changeHazard: {
      reason: "cannot update the parsed fields of a row whose line is omitted, null or without them",
      remedy: "store the line, and parse it in the target",
    },
  };
}

function check(settings: ParseSettings): readonly Diagnostic[] {
  const report = new Diagnostics();
  const { format, pattern, timezone } = settings;

  if (format === undefined && pattern === undefined)
    report.error("format", "parse needs a format or a pattern", "write, for example, parse: combined");
  else if (format !== undefined && pattern !== undefined)
    report.error("pattern", "format and pattern are mutually exclusive", "keep one of them");
  else if (pattern !== undefined) report.attempt(["pattern"], () => patternFormat(pattern));

  for (const option of ["timezone", "year"] as const) {
    if (settings[option] !== undefined && format !== "syslog")
      report.error(option, `${option} applies only to the format syslog`, "remove it");
  }
  if (timezone !== undefined && !TimeZone.find(timezone))
    report.error("timezone", "the time zone is unknown", "use an IANA name, such as Europe/Berlin");

  return report.all;
}
