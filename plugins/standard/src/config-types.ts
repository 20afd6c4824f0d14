import type { BufferConfig } from "./buffer.ts";
import type { CookieJarConfig } from "./cookie-jar.ts";
import type { DelayConfig } from "./delay.ts";
import type { DlqConfig } from "./dlq.ts";
import type { FanoutConfig } from "./fanout.ts";
import type { FilterConfig } from "./filter/definition.ts";
import type { IdConfig } from "./id.ts";
import type { LastConfig } from "./last.ts";
import type { LimiterConfig } from "./limiter.ts";
import type { MemoryConfig } from "./memory/definition.ts";
import type { MetricsConfig } from "./metrics.ts";
import type { PackConfig } from "./pack.ts";
import type { RandomPanicConfig } from "./random-panic.ts";
import type { ReaderConfig } from "./reader.ts";
import type { RefConfig } from "./ref.ts";
import type { RequestConfig } from "./request.ts";
import type { RetryConfig } from "./retry-config.ts";
import type { SequenceConfig } from "./sequence/definition.ts";
import type { StaticConfig } from "./static.ts";
import type { StreamBufferConfig } from "./stream-buffer.ts";
import type { SwitchConfig } from "./switch.ts";
import type { TimeoutConfig } from "./timeout.ts";
import type { UnpackConfig } from "./unpack/definition.ts";
import type { WeakJoinConfig } from "./weak-join/config.ts";

export type {
  BufferConfig,
  CookieJarConfig,
  DelayConfig,
  DlqConfig,
  FanoutConfig,
  FilterConfig,
  IdConfig,
  LastConfig,
  LimiterConfig,
  MemoryConfig,
  MetricsConfig,
  PackConfig,
  RandomPanicConfig,
  ReaderConfig,
  RefConfig,
  RequestConfig,
  RetryConfig,
  SequenceConfig,
  StaticConfig,
  StreamBufferConfig,
  SwitchConfig,
  TimeoutConfig,
  UnpackConfig,
  WeakJoinConfig,
};

declare module "@mqb/core/plugin" {
  interface EndpointConfigs {
    memory: MemoryConfig;
    null: null;
    static: StaticConfig;
    ref: RefConfig;
    fanout: FanoutConfig;
    switch: SwitchConfig;
    request: RequestConfig;
    reader: ReaderConfig;
    sequence: SequenceConfig;
    stream_buffer: StreamBufferConfig;
    response: Readonly<Record<string, never>>;
  }
  interface MiddlewareConfigs {
    retry: RetryConfig;
    dlq: DlqConfig;
    filter: FilterConfig;
    delay: DelayConfig;
    last: LastConfig;
    metrics: MetricsConfig;
    pack: PackConfig;
    unpack: UnpackConfig;
    timeout: TimeoutConfig;
    limiter: LimiterConfig;
    buffer: BufferConfig;
    id: IdConfig;
    weak_join: WeakJoinConfig;
    cookie_jar: CookieJarConfig;
    random_panic: RandomPanicConfig;
  }
  interface EndpointSides {
    readonly sequence: "input";
    readonly null: "output";
    readonly response: "output";
    readonly fanout: "output";
    readonly switch: "output";
    readonly request: "output";
    readonly reader: "output";
  }
  interface MiddlewareSides {
    readonly unpack: "input";
    readonly id: "input";
    readonly weak_join: "input";
    readonly retry: "output";
    readonly dlq: "output";
    readonly pack: "output";
    readonly timeout: "output";
  }
}
