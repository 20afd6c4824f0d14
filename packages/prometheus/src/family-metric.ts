import type { MaybePromise } from "@mqb/core";
import { Gauge } from "prom-client";
import type { Family, Sample } from "./families.ts";

type Collected = Awaited<ReturnType<Gauge["get"]>>;

/** Reports values that mqb has already counted. The histogram of prom-client would need every observation. */
export class FamilyMetric extends Gauge {
  /** An OpenMetrics registry reads `type`, and removes `_total` from the `name` of a counter. */
  declare readonly name: string;
  readonly type: Family["type"];
  private readonly read: () => MaybePromise<readonly Sample[]>;

  constructor({ name, type, help }: Family, read: () => MaybePromise<readonly Sample[]>) {
    super({ name, help, registers: [] });
    this.type = type;
    this.read = read;
  }

  override async get(): Promise<Collected> {
    const samples = await this.read();
    const values = samples.map(({ suffix = "", labels, value }) => ({ metricName: this.name + suffix, labels, value }));
    return { ...(await super.get()), values };
  }
}
