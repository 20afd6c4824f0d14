import * as z from "zod";

const environment = z.object({
  HOST: z.string().default("127.0.0.1"),
  PORT: z.coerce.number().int().default(3000),
  LOG_LEVEL: z.string().default("info"),
  DATABASE_URL: z
    .string()
    .regex(/^(sqlite|postgres|postgresql):/)
    .default("sqlite:data/shop.db"),
  KAFKA_URL: z.string().startsWith("kafka://").optional(),
  NATS_URL: z.string().startsWith("nats://").optional(),
  NAMESPACE: z.string().default("shop"),
  OTEL_EXPORTER_OTLP_ENDPOINT: z.url().optional(),
  OTEL_SERVICE_NAME: z.string().default("order-service"),
});

export const config = environment.parse(process.env);
