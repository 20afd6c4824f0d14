import { createBridge, event, type Route } from "@mqb/bridge";
import nats from "@mqb/nats";
import { Injectable, Logger } from "@nestjs/common";
import * as z from "zod";

const orderSchema = z.object({ id: z.string() });
type Order = z.infer<typeof orderSchema>;

@Injectable()
export class OrdersService {
  private readonly url = process.env.ORDERS_URL ?? "nats://localhost:4222/orders.placed?stream=orders";
  private readonly logger = new Logger(OrdersService.name);
  private readonly bridge = createBridge({
    plugins: [nats],
    log: {
      debug: (message) => this.logger.debug(message),
      info: (message) => this.logger.log(message),
      warn: (message) => this.logger.warn(message),
      error: (message) => this.logger.error(message),
    },
  });
  private route?: Route;

  async place(order: Order): Promise<void> {
    await this.bridge.send(this.url, order);
  }

  async ship(order: Order): Promise<void> {
    this.logger.log(`shipping ${order.id}`);
  }

  /** Every module is initialized by now, so the handler can use other providers. */
  async onApplicationBootstrap(): Promise<void> {
    const handler = event(orderSchema, (order) => this.ship(order));
    this.route = this.bridge.route("orders", { from: this.url, handler }, { unreachable: "keep" });
    await this.route.start();
  }

  /** The first hook of a shutdown: handlers finish while the imported modules still work. */
  async onModuleDestroy(): Promise<void> {
    await this.route?.stop();
  }

  /** The last hook: the HTTP server has closed, so no request sends any more. */
  async onApplicationShutdown(): Promise<void> {
    await this.bridge.stop();
  }
}
