import { type FormatOptions, optionsOfFormat } from "@mqb/dataset";
import { EXTENSIONS, encodingOf, formatExtension, isJsonLinesPath, markLength } from "@mqb/formats";
import { errors, percentDecode } from "@mqb/sdk";
import { DOWNLOAD_FORMATS, type DownloadConfig } from "./config.ts";
import type { Response } from "./requests.ts";

type Format = (typeof DOWNLOAD_FORMATS)[number];

const MEDIA_TYPES: readonly (readonly [RegExp, Format])[] = [
  [/^[^;]*(?:csv|comma-separated-values)/i, "csv"],
  [/^text\/(?:tab-separated-values|tsv)/i, "tsv"],
  [/^[^;]*(?:ndjson|jsonl|json-?lines)/i, "jsonl"],
  [/^[^;]*json/i, "json"],
];
const JSON_START = /^(?:\{\s*(?:["}]|$)|\[\s*(?:[[\]{"]|[-\d.]+\s*[,\]]|$))/;
const MARKUP_START = /^<(?:!doctype|!--|\?xml|[a-z][\w:]*[\s>])/i;
const ZIP_START = "PK\u0003\u0004";
/** Servers declare ASCII for UTF-8 too. */
const CHARSET = /;\s*charset="?(?!(?:us-)?ascii)([\w.:-]+)/i;
const FORMAT_HINT = `append #format=csv to the URL, or ${DOWNLOAD_FORMATS.slice(1, -1).join(", ")}, or raw for one payload per line`;

/** The text at the start of a body, without a byte order mark and white space. */
export function textAtStart(head: Buffer): string {
  return head.toString("utf8", 0, 1024).trimStart();
}

/**
 * Returns the format options of a response from the configuration, the file name, or the Content-Type, in that order.
 * @param head The first decompressed bytes.
 * @throws A `config` error if the format is unknown, or if the response is a web page or an error document.
 */
export function formatOf(
  config: DownloadConfig,
  response: Response,
  head: Buffer,
  target: string,
): Pick<FormatOptions, "format" | "csv" | "single_line_json"> {
  const type = response.headers["content-type"] ?? "";
  const format = config.format ?? detect(config, response, textAtStart(head), target);
  // As in a browser, a byte-order mark overrides the header.
  const encoding = markLength(head, true) ? undefined : encodingOf(CHARSET.exec(type)?.[1] ?? "");
  const csv = { ...(encoding && { encoding }), ...config.csv };
  const implied = EXTENSIONS.get(`.${format}`) ?? { format: "raw" };
  return { ...optionsOfFormat(implied, csv), single_line_json: isJsonLinesPath(`body.${format}`) };
}

function detect(config: DownloadConfig, { headers, url }: Response, start: string, target: string): Format {
  const type = headers["content-type"] ?? "";
  const invalid = (reason: string, hint: string) => errors.INVALID_CONFIG({ target, reason }, { hint });
  // ClickHouse answers a request without a query with its health check.
  if (start.trim() === "Ok.")
    throw invalid("the response is the status of a ClickHouse server", "use clickhouse://HOST:PORT?table=NAME");
  if (start.startsWith("PAR1")) return "parquet";
  if (start.startsWith(ZIP_START))
    throw invalid("it is a ZIP archive or a workbook", "extract or export the data first");
  if (MARKUP_START.test(start))
    throw invalid("the response is HTML or XML, not data", "use the URL of the raw file, and check the credentials");
  const isJson = JSON_START.test(start);
  if (/^text\/html/i.test(type) && !isJson && start !== "")
    throw invalid("the response is declared as a web page", `if it is data, ${FORMAT_HINT}`);
  const attachment = /filename\*?=(?:utf-8'[^']*')?"?([^";]+)/i.exec(headers["content-disposition"] ?? "")?.[1];
  const { pathname, searchParams } = new URL(config.url);
  const extensions = [attachment ?? "", pathname, new URL(url).pathname].map((name) =>
    formatExtension(percentDecode(name)).slice(1),
  );
  const declared = MEDIA_TYPES.find(([pattern]) => pattern.test(type))?.[1];
  const named = extensions.find(isFormat);
  if (declared === "json" && isJson && (named === "csv" || named === "tsv" || named === "parquet"))
    throw invalid(`the response is JSON, not ${named}: ${start.slice(0, 200)}`, "if it is data, append #format=json");
  const format = [named, declared, searchParams.get("format"), config.csv && "csv"].find(isFormat);
  if (format) return format;
  if (extensions.some((extension) => EXTENSIONS.has(`.${extension}`))) return "raw";
  if (isJson || start === "") return "json";
  throw invalid(`its format is unknown: it has ${type ? `the Content-Type ${type}` : "no Content-Type"}`, FORMAT_HINT);
}

function isFormat(name: unknown): name is Format {
  return DOWNLOAD_FORMATS.includes(name as Format);
}
