import { Injectable, Module } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { Cron, ScheduleModule } from "@nestjs/schedule";
import { once } from "tenure-client";
import { report } from "./job.js";

@Injectable()
class Reports {
  @Cron("* * * * * *")
  tick() { return once("report", "* * * * * *", report); }
}

@Module({ imports: [ScheduleModule.forRoot()], providers: [Reports] })
class App {}

NestFactory.createApplicationContext(App).then((app) => app.enableShutdownHooks());
