"""Lists, opens and polls with SMART's fhirclient. pollers.ts describes input and output."""

import sys
from urllib.parse import urlencode

from fhirclient.client import FHIRClient
from fhirclient.models.bundle import Bundle
from fhirclient.models.observation import Observation
from fhirclient.models.patient import Patient

base, token, family, patients_per_page, start = sys.argv[1:]
server = FHIRClient(settings={"app_id": "warehouse", "api_base": base}).server
server.prepare()
server.session.headers["Authorization"] = f"Bearer {token}"


def say(*fields):
    print(*fields, sep="\t", flush=True)


def resources_of(page, model):
    return [entry.resource for entry in page.entry or [] if isinstance(entry.resource, model)]


def history(since):
    url = "Observation/_history?" + urlencode({"_since": since, "_count": 4})
    while url:
        page = Bundle.read_from(url, server)
        yield page
        url = next((link.url for link in page.link if link.relation == "next"), None)


def search(since):
    return Observation.where({"_lastUpdated": f"ge{since}", "_count": "4"}).perform_iter(server)


def poll(ask, since):
    """Returns the watermark for the next poll."""
    pages = list(ask(since))
    for page in pages:
        results = resources_of(page, Observation)
        say(ask.__name__, *(f"{each.id} {each.meta.versionId} {each.valueString}" for each in results))
    return pages[0].meta.lastUpdated.as_json()


for page in Patient.where({"_count": patients_per_page}).perform_iter(server):
    patients = resources_of(page, Patient)
    say("patients", *(patient.id for patient in patients))
    for patient in patients:
        if patient.name and patient.name[0].family == family:
            say("opened", Patient.read(patient.id, server).birthDate.as_json())
say("done")

watermarks = {history: start, search: start}
for _ in sys.stdin:
    watermarks = {ask: poll(ask, since) for ask, since in watermarks.items()}
    say("done")
