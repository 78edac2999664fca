<template>
  <a href="/">Count a visit</a>
</template>
