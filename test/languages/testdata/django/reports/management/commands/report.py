"""The job. It logs its start and its end for the test, and uses the database in between."""

import os
import time

from django.core.management import BaseCommand
from django.db import connection


class Command(BaseCommand):
    def handle(self, *args, **options):
        self.log("start")
        with connection.cursor() as cursor:
            cursor.execute("SELECT 1")
        self.log("end")

    def log(self, event):
        with open("runs.log", "a") as file:
            file.write(f"{event} {time.time()} {os.getpid()} {__name__.rpartition('.')[2]}\n")
