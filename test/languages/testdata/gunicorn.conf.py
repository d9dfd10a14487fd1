def post_worker_init(worker):
    import wsgi

    worker.scheduler = wsgi.start_scheduler()


def worker_exit(server, worker):
    if hasattr(worker, "scheduler"):  # gunicorn also calls this for a worker that has not started
        worker.scheduler.shutdown()  # waits for a running job
