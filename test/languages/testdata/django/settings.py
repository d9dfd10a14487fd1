"""Connections never expire, which is the hardest setting for a restart of the database."""

import os
from urllib.parse import urlsplit

url = urlsplit(os.environ["TENURE_STORE"])
SECRET_KEY = "test"
TIME_ZONE = "UTC"
INSTALLED_APPS = ["reports"]
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "HOST": url.hostname,
        "PORT": url.port,
        "USER": url.username,
        "PASSWORD": url.password,
        "NAME": "postgres",
        "CONN_MAX_AGE": None,
    }
}
