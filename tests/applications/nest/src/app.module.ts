import { Module } from "@nestjs/common";
import { OrdersService } from "./orders.service";

@Module({ providers: [OrdersService] })
export class AppModule {}
