"""A program that TENURE_STORE has not reached, with a real command."""

from __future__ import annotations

import os
from unittest import mock

from test_agent import Case

import tenure


class StoreTest(Case):
    def test_only_a_named_store_is_used(self) -> None:
        file = self.folder / "state/tenure/tenure.db"
        with mock.patch.dict(os.environ, XDG_STATE_HOME=str(self.folder / "state")):
            del os.environ["TENURE_STORE"]
            refusal = self.assertRaisesRegex(tenure.Error, "no store is named")
            with refusal as refused, tenure.lead("job"):
                self.fail("it leads without a store")
            self.assertEqual((refused.exception.code, file.exists()), ("store", False))
            with tenure.lead("job", store="local"):
                self.assertTrue(file.exists())
