import { FieldKind } from "@mqb/json";
import { FieldReader } from "@mqb/reducers";
import type { MessageBatch, MqbError } from "@mqb/sdk";
import { errors } from "./errors.ts";
import type { Plan } from "./plan.ts";
import { formatTime, rowId } from "./rows.ts";

/** The characters of a key's values, as JSON. */
export const MAX_KEY_LENGTH = 4096;
/** The years 1954 to 2119, in days since 1900. */
const SERIAL_DAYS = { min: 20_000, max: 80_000 };
const KAFKA_TIMESTAMP = "mqb.kafka.timestamp";

/** The messages of a batch that belong to one row. */
export interface Group {
  /** Its index in `Groups.list`. */
  readonly index: number;
  readonly id: string;
  readonly start: number;
  /** See `WindowRow.key_fields`. */
  readonly keyFields: string;
}

export interface Groups {
  readonly list: readonly Group[];
  /** For each message: its group, or the reason why it has none. */
  readonly ofMessage: readonly (Group | MqbError)[];
  /** The time of each message, in Unix milliseconds. */
  readonly times: Float64Array;
}

/** Finds the row of each message, without looking at the store. */
export class Grouper {
  readonly reader: FieldReader;
  private readonly plan: Plan;
  /** Other sources may pass on a header of the same name, which their senders chose. */
  private readonly readsKafka: boolean;

  constructor(plan: Plan, readsKafka: boolean) {
    this.reader = new FieldReader(plan.paths);
    this.plan = plan;
    this.readsKafka = readsKafka;
  }

  /**
   * @param now The time of a message that has none.
   * @param latest A message with a later time is invalid.
   */
  group(batch: MessageBatch, now: number, latest: number): Groups {
    const { reader, plan } = this;
    const windows = new Map<number, Map<string, Group>>();
    const list: Group[] = [];
    const times = new Float64Array(batch.length);

    const find = (index: number): Group | MqbError => {
      reader.moveTo(index);
      if (!reader.isObject) return this.invalid("the payload is not a JSON object");

      const time = plan.timeSlot === undefined ? this.sourceTime(batch, index, now) : this.fieldTime(plan.timeSlot);
      if (typeof time !== "number") return time;
      times[index] = time;
      const start = Math.floor(time / plan.everyMs) * plan.everyMs;
      if (time > latest) return errors.FUTURE({ window: formatTime(start) });

      const key = this.key();
      if (typeof key !== "string") return key;
      let groups = windows.get(start);
      if (!groups) windows.set(start, (groups = new Map()));
      let group = groups.get(key);
      if (!group) {
        group = { index: list.length, id: rowId(start, key), start, keyFields: this.keyFields() };
        groups.set(key, group);
        list.push(group);
      }
      return group;
    };

    reader.begin(batch);
    const ofMessage = new Array<Group | MqbError>(batch.length);
    for (let index = 0; index < batch.length; index++) ofMessage[index] = find(index);
    return { list, ofMessage, times };
  }

  private fieldTime(slot: number): number | MqbError {
    const { reader } = this;
    const time = reader.dateTime(slot);
    if (time) return this.isSerialDate(slot, time.epochMilliseconds) ? this.serialDate(slot) : time.epochMilliseconds;
    if (reader.kind(slot) === FieldKind.absent) return this.missing("time", slot);
    return this.invalid(
      `the field ${reader.name(slot)} is not a time`,
      "convert it in an earlier edit step, with epoch or parseDate",
    );
  }

  /** As Unix seconds, the day numbers of a spreadsheet would put all rows into the first day of 1970. */
  private isSerialDate(slot: number, time: number): boolean {
    const { reader } = this;
    if (time < SERIAL_DAYS.min * 1000 || time > SERIAL_DAYS.max * 1000) return false;
    return reader.kind(slot) === FieldKind.string && reader.number(slot) !== undefined;
  }

  private serialDate(slot: number): MqbError {
    const reason = `the field ${this.reader.name(slot)} may be a spreadsheet's day number or Unix seconds`;
    return this.invalid(
      reason,
      "format the column as a date before you export it, or convert seconds to a number in an edit step",
    );
  }

  private sourceTime(batch: MessageBatch, index: number, now: number): number {
    let time = batch.positions?.(index)?.time;
    if (time === undefined && this.readsKafka) time = Number(batch.metadata(index).get(KAFKA_TIMESTAMP));
    return time !== undefined && time >= 0 ? time : now;
  }

  /** Identifies the row. A number or a boolean counts as its text, because a target's column would store `7` and `"7"` as one key. */
  private key(): string | MqbError {
    const { reader } = this;
    let key = "";
    for (const { slot } of this.plan.keys) {
      const json = reader.keyJson(slot);
      if (json === undefined) return this.missing("key", slot);
      const kind = reader.kind(slot);
      const isBare = kind === FieldKind.number || json === "true" || json === "false";
      key += (key === "" ? "" : ",") + (isBare ? `"${json}"` : json);
      if (key.length > MAX_KEY_LENGTH) {
        const reason = `the key is longer than ${MAX_KEY_LENGTH} characters at the field ${reader.name(slot)}`;
        return this.invalid(reason, "shorten or hash that field in an earlier edit step");
      }
    }
    return key;
  }

  private keyFields(): string {
    const members = this.plan.keys.map(({ name, slot }) => `${JSON.stringify(name)}:${this.reader.keyJson(slot)}`);
    return `{${members.join(",")}}`;
  }

  private missing(option: "time" | "key", slot: number): MqbError {
    const hint = `check the field's name in \`${option}\`, or give such messages a value in an earlier edit step`;
    return this.invalid(`the field ${this.reader.name(slot)} is missing`, hint);
  }

  private invalid(reason: string, hint?: string): MqbError {
    return errors.INVALID_MESSAGE({ reason: this.reader.exceededLimit() ?? reason }, hint ? { hint } : {});
  }
}
