"""The settings of a small Django project. DATABASE_URL selects its database."""

import os
from urllib.parse import urlparse

import pymysql

pymysql.install_as_MySQLdb()

url = urlparse(os.environ["DATABASE_URL"])
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends." + ("mysql" if url.scheme == "mysql" else "postgresql"),
        "NAME": url.path[1:],
        "USER": url.username,
        "PASSWORD": url.password,
        "HOST": url.hostname,
        "PORT": url.port,
    }
}

INSTALLED_APPS = [
    "django.contrib.admin",
    "django.contrib.auth",
    "django.contrib.contenttypes",
    "django.contrib.sessions",
    "shop",
]
DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"
PASSWORD_HASHERS = ["django.contrib.auth.hashers.MD5PasswordHasher"]
SECRET_KEY = "test"
TIME_ZONE = "Europe/Berlin"
USE_TZ = True
