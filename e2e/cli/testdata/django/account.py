# Creates the account of the test, unless it exists.
import os

import django
from django.contrib.auth import get_user_model

os.environ["DJANGO_SETTINGS_MODULE"] = "settings"
django.setup()
accounts = get_user_model().objects
if not accounts.exists():
    accounts.create_superuser("admin", password="for this test")
