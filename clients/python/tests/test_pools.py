"""Programs whose pools of processes import them again, which is the default since Python 3.14."""

from __future__ import annotations

import subprocess
import sys
import textwrap

from test_agent import LIMIT, Case

WARNING = 'if __name__ == "__main__":'
MAIN = """
import concurrent.futures, multiprocessing, sys
{top}
if __name__ == "__main__":
    import tasks
    context = multiprocessing.get_context(sys.argv[1])
    with concurrent.futures.ProcessPoolExecutor(1, mp_context=context) as pool:
        pool.submit(tasks.task).result()
"""
JOIN = "import os, tenure\nwith tenure.lead(f'job-{os.getpid()}'): pass\n"


class PoolTest(Case):
    def check(self, warns: bool, main: str = "", module: str = "", task: str = "pass") -> None:
        """Run a program with this code at the top of its two files, and in its pool's task."""
        (self.folder / "main.py").write_text(MAIN.format(top=main))
        (self.folder / "tasks.py").write_text(f"{module}def task():\n{textwrap.indent(task, ' ')}")
        for method in "forkserver", "spawn":
            with self.subTest(method):
                command = [sys.executable, "-B", str(self.folder / "main.py"), method]
                result = subprocess.run(command, capture_output=True, text=True, timeout=LIMIT)
                self.assertEqual(result.returncode, 0, result.stderr)
                self.assertEqual(WARNING in result.stderr, warns, result.stderr)

    def test_a_campaign_at_the_top_of_the_main_file_gets_a_warning(self) -> None:
        self.check(True, main=JOIN)

    def test_a_campaign_at_the_top_of_the_module_of_a_task_gets_a_warning(self) -> None:
        self.check(True, module=JOIN)

    def test_a_task_may_campaign_and_an_import_may_ask_who_leads(self) -> None:
        self.check(False, main="import tenure; tenure.leader('job')", task=JOIN)
