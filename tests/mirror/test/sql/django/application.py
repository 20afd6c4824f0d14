"""Stands in for the application: `write N` inserts, updates and deletes objects, and `read` prints all of them."""

import json
import sys
from datetime import date, datetime, time, timedelta, timezone
from decimal import Decimal

import django

django.setup()

from django.apps import apps
from django.contrib.admin.models import ADDITION, LogEntry
from django.contrib.auth.models import Group, Permission, User
from django.contrib.sessions.backends.db import SessionStore
from django.db.migrations.recorder import MigrationRecorder
from shop.models import Order, Product, Tag

PRODUCTS = [
    ({"title": 'Größe "L" 🙂', "sizes": [1, 2.5, None], "a": {}}, True, "9999999999999999.9999", timedelta(days=400, microseconds=1), bytes(range(256))),
    ("a string", False, "-0.01", timedelta(hours=-25, microseconds=7), b""),
    ([], None, "0", timedelta(days=999_999, seconds=1), b"\\x00"),
    (42, True, "1.5", timedelta(0), b"text"),
    (None, None, "1", None, None),
]


def write(number):
    user = User.objects.create_user(f"user{number}", password="secret", is_staff=number % 2 == 0)
    group = Group.objects.create(name=f"group{number}")
    group.permissions.set(Permission.objects.filter(codename__startswith="view"))
    user.groups.add(group)

    session = SessionStore()
    session["user"] = user.pk
    session.create()

    tag = Tag.objects.create(name=f"tag{number}")
    for index, (attributes, is_active, price, warranty, thumbnail) in enumerate(PRODUCTS):
        product = Product.objects.create(
            attributes=attributes, is_active=is_active, price=Decimal(price), warranty=warranty, thumbnail=thumbnail
        )
        product.tags.add(tag)
        Order.objects.create(
            customer=user,
            product=product,
            placed_at=datetime(2024, 10, 27, index, 30, 0, 123456, timezone.utc),
            due_on=date(2024, 2, 29),
            due_at=time(23, 59, 59, 999999),
            address=["10.0.0.1", "2001:db8::1", None][index % 3],
            weight=0.1 * index,
            note="two\nlines\t\\ ",
        )
    LogEntry.objects.log_actions(user.pk, Product.objects.filter(tags=tag), ADDITION)

    Order.objects.filter(customer=user, address=None).update(quantity=number + 2)
    Product.objects.filter(is_active=False).update(warranty=timedelta(minutes=number))
    Product.objects.filter(price=1).exclude(tags=tag).delete()
    Tag.objects.create(name="temporary").delete()


def spell(value):
    return bytes(value).hex() if isinstance(value, (bytes, memoryview)) else repr(value)


def read():
    models = [*apps.get_models(include_auto_created=True), MigrationRecorder.Migration]
    rows = {model._meta.db_table: model.objects.values() for model in models}
    spelled = {name: sorted(json.dumps(row, default=spell, sort_keys=True) for row in rows[name]) for name in rows}
    print(json.dumps(spelled))


if sys.argv[1] == "write":
    write(int(sys.argv[2]))
else:
    read()
