import type { Shape } from "./shape.ts";

/** An endpoint that has no package yet: what may be written, and what is known of its sides. */
export interface EndpointStub {
  /** The package that will bring it. */
  readonly from: string;
  readonly fields?: Shape;
  /** The whole of it, when it is no map of fields. */
  readonly type?: string;
  readonly aliases?: readonly string[];
  readonly sides: "in" | "out" | "both";
  /** Of the input: has a replayable position. */
  readonly positions?: true;
  /** Of both sides, unless a field of the output says so. */
  readonly replies?: true | string;
  readonly structural?: true;
  /** Marks of single fields, and facts of the whole. */
  readonly marks?: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
  readonly facts?: Readonly<Record<string, unknown>>;
}

export const ENDPOINTS: Readonly<Record<string, EndpointStub>> = {
  grpc: {
    from: "@mqb/grpc",
    sides: "both",
    replies: true,
    fields: `url! topic consumer_id timeout_ms:int connect_timeout_ms:int request_timeout_ms:int idle_stream_timeout_ms:int
      overall_timeout_ms:int tls:tls server_mode:flag initial_stream_window_size:int initial_connection_window_size:int
      concurrency_limit_per_connection:int http2_keepalive_interval_ms:int http2_keepalive_timeout_ms:int
      max_decoding_message_size:int max_encoding_message_size:int descriptor_set_path descriptor_set_bytes:[int]
      reflection:flag service_name method_name request:any server_streaming:flag metadata:{secret} binary_metadata:any
      bearer_token:secret api_key:secret api_key_name shared:flag`,
  },
};
