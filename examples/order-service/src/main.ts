import { FastifyOtelInstrumentation } from "@fastify/otel";
import Fastify from "fastify";
import { config } from "./config.ts";
import { openDatabase } from "./database.ts";
import { addHttpRoutes } from "./http.ts";
import { startMessaging } from "./messaging.ts";
import { startTracing } from "./tracing.ts";

// Tracing comes first, because a route looks for the provider when it starts.
const tracing = startTracing();
const app = Fastify({ logger: { level: config.LOG_LEVEL } });
if (tracing) await app.register(new FastifyOtelInstrumentation().plugin());

const db = await openDatabase(config.DATABASE_URL, app.log);
const messaging = await startMessaging(app.log);
// The listeners stay, because under npm a signal can arrive twice.
const stopSignal = new Promise((resolve) => process.on("SIGINT", resolve).on("SIGTERM", resolve));
addHttpRoutes(app, db, messaging.bridge);
await app.listen({ host: config.HOST, port: config.PORT });

// A route reconnects by itself. It ends only on an error that needs an operator, and then so does the service.
const { routes } = messaging.bridge;
await Promise.race([stopSignal, ...routes.map((route) => route.done)]);

// Each step finishes its work in flight, which may still need the later ones.
app.log.info("shutting down");
await app.close();
await messaging.stop();
await db.destroy();
await tracing?.shutdown().catch((error: unknown) => app.log.warn(error, "failed to export the last spans"));

if (routes.some((route) => route.status().state === "failed")) process.exitCode = 1;
