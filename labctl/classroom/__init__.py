"""A class predicts, experiments and is graded.

exercises/    reads exercise files; the bundled ones are in `conf/exercises/`
attempts/     a student's work on one, stored between commands
scoring/      the checks, and the marks that they give a recording
levels/       exercises that are puzzles
assignments/  `code check`: searches for a run that breaks a student's code
grader/       `grade`: finds, verifies and marks submissions
reports/      grades for a terminal, a page or an autograder
lms/          rosters, gradebooks and feedback for Moodle and Canvas
lint/         `ex lint`: checks a teacher's exercise
projector/    `ex present`: slides and polls

The modules beside them do the commands' work: begin with `student.py` or `teacher.py`.
`journal.py` declares what a student does, as events. Only `grades.py` is public.
"""
