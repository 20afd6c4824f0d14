import { nearest } from "@mqb/core";
import type { Side } from "@mqb/core/plugin";
import { declaredMembers, type Field } from "./field.ts";

/** An option by its dotted path, such as `csv.encoding`. */
export interface OptionName {
  readonly name: string;
  readonly field: Field;
  /** The only side on which it applies. */
  readonly side: Side | undefined;
}

const MAX_DEPTH = 3;
const MAX_SUGGESTIONS = 3;
/** A shorter word is a prefix of too many names. */
const MIN_PREFIX_LENGTH = 4;

/**
 * What different systems and their tools call the same thing. An unknown name leads to the first name of its row that the
 * component has.
 */
const SYNONYMS: readonly (readonly string[])[] = [
  "topic topic_arn",
  "topic queue subject stream table collection index queue_url routing_key tree channel destination coll",
  "table collection tables publication_tables table_name",
  "group_id group durable consumer_id cursor_id consumer_group consumer durable_name subscription",
  "start_from read_from_start deliver_policy consume offset from_beginning from_start beginning earliest since start from seek auto_offset_reset",
  "cursor_column incremental watermark order_by tracking_column replication_key cursor_field incrementing_column",
  "query find receive_query sql select statement",
  "receive_query filter where",
  "partition_key key id_field primary_key message_group_id pk id upsert_key upsert_fields on_conflict unique",
  "database db dbname",
  "username basic_auth user login sasl_username",
  "password basic_auth pass pwd passwd sasl_password",
  "bearer_token token api_key custom_headers bearer apikey authorization",
  "custom_headers headers header attributes user_properties",
  "url brokers host hostname server servers broker bootstrap_servers address uri",
  "tls.required ssl tls secure use_tls use_ssl",
  "tls.ca_file ca cacert cafile ca_cert ssl_ca",
  "tls.accept_invalid_certs insecure skip_verify no_verify verify",
  "csv.separator sep delim delimiter field_delimiter fields_terminated_by",
  "csv.header header headers headerline has_header no_header",
  "csv.encoding charset",
  "csv.quote quotechar",
  "csv.null na na_values null_value",
  "select_columns columns csv.columns fields cols names",
  "compression algorithm codec compress gzip zstd",
  "format type content_type output_format",
  "auto_create_table create_topic create auto_create",
  "load_mode if_exists write_mode",
  "endpoint endpoint_url",
  "max_attempts attempts retries max_retries tries times count",
  "initial_interval_ms delay_ms delay backoff wait",
  "messages_per_second rate rps limit",
  "until to end end_at end_time",
  "keys pattern match scan",
  "ttl expiration message_expiry expire ex message_expiry_interval",
  "payload body message",
  "protocol version",
  "routing_key key binding_key",
  "pipeline aggregate aggregation",
  "keep select fields columns only",
  "remove drop exclude",
  "webhook_signature.secret hmac_secret hmac signing_secret",
].map((row) => row.split(" "));

/** The options of a component, outermost first. */
export function optionsOf(shape: Field): OptionName[] {
  const options: OptionName[] = [];
  let parents: readonly OptionName[] = [{ name: "", field: shape, side: undefined }];
  for (let depth = 0; depth < MAX_DEPTH; depth++) {
    parents = parents.flatMap((parent) =>
      [...declaredMembers(parent.field)].map(([member, field]) => ({
        name: depth === 0 ? member : `${parent.name}.${member}`,
        field,
        side: (field.annotations["side"] as Side | undefined) ?? parent.side,
      })),
    );
    options.push(...parents);
  }
  return options;
}

/** `fromBeginning`, `--from-beginning` and `from.beginning` all become `from_beginning`. */
export function normalized(name: string): string {
  return name
    .replace(/([a-z\d])([A-Z])/g, "$1_$2")
    .toLowerCase()
    .replace(/^-+/, "")
    .replace(/[-.\s]/g, "_");
}

/** The name in another spelling, or at another level of nesting. */
export function sameOptions(written: string, names: readonly string[]): string[] {
  const compact = (name: string): string => normalized(name).replaceAll("_", "");
  const wanted = compact(written);
  const same = names.filter((name) => compact(name) === wanted);
  return same.length > 0 ? same : names.filter((name) => compact(lastStep(name)) === wanted).slice(0, MAX_SUGGESTIONS);
}

/** The option that has the meaning of another system's name. */
export function synonymOf(written: string, names: readonly string[]): string | undefined {
  const known = (word: string): string[] =>
    SYNONYMS.filter((row) => row.some((synonym) => normalized(synonym) === normalized(word)))
      .flat()
      .filter((synonym) => synonym !== written && names.includes(synonym));
  const parent = written.slice(0, -lastStep(written).length);
  return known(written)[0] ?? known(lastStep(written)).find((synonym) => synonym.startsWith(parent));
}

/** The options that `written` misspells, abbreviates or extends, best first. */
export function similarOptions(written: string, names: readonly string[]): string[] {
  const typo = nearest(written, names);
  if (typo !== undefined) return [typo];
  // The keys of a map, as in `rename.price`, are not among the names.
  const [parent = "", ...keys] = written.split(".");
  const isMap = (name: string): boolean => !names.some((one) => one.startsWith(`${name}.`));
  const map = keys.length > 0 && !names.includes(parent) ? nearest(parent, names.filter(isMap)) : undefined;
  if (map !== undefined) return [[map, ...keys].join(".")];
  const words = normalized(written).split("_");
  const containing = names.filter((name) => words.every((word) => hasWord(name, word)));
  if (containing.length > 0) return outermost(containing).slice(0, MAX_SUGGESTIONS);
  const member = nearest(lastStep(written), names.map(lastStep));
  if (member !== undefined) return outermost(names.filter((name) => lastStep(name) === member)).slice(0, 1);
  const contained = names.filter((name) => wordsOf(name).every((word) => words.includes(word)));
  return contained.sort((a, b) => b.length - a.length).slice(0, 1);
}

function hasWord(name: string, word: string): boolean {
  return wordsOf(name).some((own) => own === word || (word.length >= MIN_PREFIX_LENGTH && own.startsWith(word)));
}

function wordsOf(name: string): string[] {
  return name.split(/[._]/);
}

function lastStep(name: string): string {
  return name.slice(name.lastIndexOf(".") + 1);
}

function outermost(names: readonly string[]): string[] {
  const depth = (name: string): number => name.split(".").length;
  return names.filter((name) => depth(name) === depth(names[0]!));
}
