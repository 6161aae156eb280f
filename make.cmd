@echo off
rem The Makefile's everyday targets, for Windows. In PowerShell: .\make up
setlocal
set "BIN=%~dp0.venv\Scripts"
cd /d "%~dp0"
set READY=ready
set EXTRAS=
set RUN=
if "%~1"=="" set RUN=labctl up --nodes 3
if "%~1"=="up" set RUN=labctl up --nodes 3
if "%~1"=="play" set RUN=labctl play
if "%~1"=="down" set RUN=labctl down --yes
set TIER=
if "%~1"=="test" set TIER=quick
if "%~1"=="test-system" set TIER=system
if "%~1"=="test-full" set TIER=full
if defined TIER (
  set READY=dev-ready
  set EXTRAS=[dev]
  set PYTHONUTF8=1
  set RUN=pytest -n 3 --dist loadfile --tier %TIER%
)
if "%TIER%"=="quick" (
  set READY=test-ready
  set EXTRAS=[test]
)
if not defined RUN (
  echo usage: make up, play, down, test, test-system or test-full 1>&2
  exit /b 2
)

rem A marker holds the date and size of the pyproject.toml that was installed.
for %%f in (pyproject.toml) do set "WANTED=%%~tf %%~zf bytes"
set INSTALLED=
if exist .venv\%READY% set /p INSTALLED=<.venv\%READY%
if "%INSTALLED%"=="%WANTED%" goto run

echo installing into .venv: about a minute
for %%p in (python py python3) do if not exist "%BIN%\python.exe" call :venv %%p
if not exist "%BIN%\python.exe" (
  echo Python 3.11 or newer is needed: winget install Python.Python.3.13 1>&2
  exit /b 1
)
"%BIN%\python" tools\make\install.py %EXTRAS%
if errorlevel 1 exit /b 1
rem Python 3.11 misreads a path with non-ASCII letters in this file: make it relative.
for %%f in (.venv\Lib\site-packages\_*quorumlab.pth) do echo ../../..>%%f
echo %WANTED%>.venv\ready
echo %WANTED%>.venv\%READY%

:run
"%BIN%\python" -m %RUN% %ARGS%
if not "%errorlevel%"=="0" exit /b %errorlevel%

rem cmd keeps this PATH; PowerShell has to be told.
for %%f in (labctl.exe) do if not "%%~$PATH:f"=="" exit /b 0
echo       To put labctl on the PATH in PowerShell, first run: $env:Path += ";$PWD\.venv\Scripts"
endlocal
set "PATH=%PATH%;%~dp0.venv\Scripts"
exit /b 0

:venv
call %1 -c "import sys; assert sys.hexversion // 0x030B0000" >nul 2>nul
if "%errorlevel%"=="0" call %1 -m venv --without-pip .venv
exit /b 0
