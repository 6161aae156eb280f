"""让实验环境也用中文报告测试结果。"""

import os

os.environ.setdefault("LABCTL_LANG", "zh")
