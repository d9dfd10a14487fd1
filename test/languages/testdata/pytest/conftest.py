import pytest


@pytest.fixture(autouse=True)
def store(tmp_path, monkeypatch):
    monkeypatch.setenv("TENURE_STORE", f"sqlite:{tmp_path}/tenure.db")
    monkeypatch.delenv("TENURE_AGENT", raising=False)
