"""The properties that our pytest plugin gives a test in a JUnit file, for `grade`."""

POINTS = "points"
TEST_COUNT = "tests_collected"  # a run that stops early reports fewer
CAUSE = "failed_by"
PROGRAM, OTHER = "program", "other"  # the causes; the other is the lab or the test
