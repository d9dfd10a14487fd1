import atexit
from multiprocessing import current_process

import tenure
from flask import Flask
from werkzeug.serving import is_running_from_reloader
from work import consume, start_scheduler

app = Flask(__name__)

if is_running_from_reloader() and current_process().name == "MainProcess":
    start_scheduler()
    election = tenure.Election("consumer", consume).start()
    atexit.register(election.stop)
