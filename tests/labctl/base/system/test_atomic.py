"""A secret is created once, however many threads ask for it."""

from concurrent.futures import ThreadPoolExecutor, wait

from labctl.base.system import atomic


def test_threads_that_need_a_new_secret_get_the_same_one(tmp_path, monkeypatch):
    path = tmp_path / "token"
    write_secret = atomic.write_secret
    rivals = []

    def write_after_a_rival(*args):
        monkeypatch.setattr(atomic, "write_secret", write_secret)
        rivals.append(pool.submit(atomic.load_or_create_secret, path))
        wait(rivals, timeout=0.2)  # it finishes only if nothing holds it back
        write_secret(*args)

    monkeypatch.setattr(atomic, "write_secret", write_after_a_rival)
    with ThreadPoolExecutor(1) as pool:
        assert atomic.load_or_create_secret(path) == rivals[0].result()
