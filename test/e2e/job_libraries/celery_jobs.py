"""A Celery application. As a program, it enqueues a round of jobs: celery_jobs.py ROUND COUNT."""
import os
import sys
import time
from typing import Any

import celery  # type: ignore[import]
import redis  # type: ignore[import]

URL = os.environ["REDIS_URL"]
app = celery.Celery("jobs", broker=URL, backend=URL)


@app.task(bind=True, name="job")  # type: ignore[misc]
def job(self: Any, name: str) -> None:
    if name.endswith("retried") and self.request.retries == 0:
        raise self.retry(countdown=1)
    time.sleep(0.1)
    redis.from_url(URL).rpush("celery:done", name)


if __name__ == "__main__":
    job.apply_async([f"{sys.argv[1]} delayed"], countdown=2)
    for each in ("retried", *range(int(sys.argv[2]))):
        job.delay(f"{sys.argv[1]} {each}")
