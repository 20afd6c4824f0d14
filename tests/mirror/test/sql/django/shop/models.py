import uuid

from django.conf import settings
from django.db import models
from django.db.models.functions import Now


class Tag(models.Model):
    name = models.SlugField(unique=True)


class Product(models.Model):
    id = models.UUIDField(primary_key=True, default=uuid.uuid4)
    attributes = models.JSONField(null=True)
    is_active = models.BooleanField(null=True)
    price = models.DecimalField(max_digits=20, decimal_places=4)
    warranty = models.DurationField(null=True)
    thumbnail = models.BinaryField(null=True)
    tags = models.ManyToManyField(Tag)


class Order(models.Model):
    customer = models.ForeignKey(settings.AUTH_USER_MODEL, models.CASCADE)
    product = models.ForeignKey(Product, models.CASCADE)
    placed_at = models.DateTimeField()
    stored_at = models.DateTimeField(db_default=Now())
    due_on = models.DateField()
    due_at = models.TimeField()
    address = models.GenericIPAddressField(null=True)
    weight = models.FloatField()
    note = models.TextField()
    quantity = models.PositiveIntegerField(db_default=1)
    doubled = models.GeneratedField(
        expression=models.F("quantity") * 2, output_field=models.BigIntegerField(), db_persist=True
    )

    class Meta:
        unique_together = [("customer", "product")]
